import { type Clock } from '../engine/platform/clock.js';
import { type Logger } from '../engine/platform/logger.js';
import { type MetricRegistry } from '../metrics/registry.js';

const dayMs = 86_400_000;
/** Equal to the threshold of the alert rule. */
const warningDays = 14;

export interface ExpiringCertificate {
  /** The flag that names the file, without dashes in front. */
  readonly flag: string;
  readonly expiresAt: number;
  /** Rounded up, so it is 0 or less only after the expiry. */
  readonly daysLeft: number;
}

/** Logs each certificate file that nears its end, once a day. Open connections outlive a certificate, so nothing else fails early. */
export class CertificateWarnings {
  /** The state that was last logged, by flag. */
  private readonly logged = new Map<string, string>();

  constructor(
    private readonly registry: MetricRegistry,
    private readonly clock: Pick<Clock, 'wall'>,
    private readonly logger: Pick<Logger, 'warn'>,
  ) {}

  /** The first to expire comes first. */
  expiring(): ExpiringCertificate[] {
    const family = this.registry.families.get('conclave_certificate_expiry_timestamp_seconds');
    if (family?.kind !== 'gauge') return [];
    return [...family.sources.values()]
      .flatMap((source) => [...source()])
      .map(({ labels, value }) => ({
        flag: labels['flag'] ?? '',
        expiresAt: value * 1_000,
        daysLeft: Math.ceil((value * 1_000 - this.clock.wall()) / dayMs),
      }))
      .filter(({ daysLeft }) => daysLeft <= warningDays)
      .sort((a, b) => a.expiresAt - b.expiresAt);
  }

  check(): void {
    for (const { flag, expiresAt, daysLeft } of this.expiring()) {
      const state = `${expiresAt} ${daysLeft}`;
      if (this.logged.get(flag) === state) continue;
      this.logged.set(flag, state);
      const event = daysLeft > 0 ? 'expires soon' : 'has expired, so new connections that depend on it fail';
      const remedy = flag.endsWith('ca-file')
        ? 'replace that CA, or remove it from the file if it is retired'
        : 'renew it, for example with `conclave init renew`';
      this.logger.warn(`a certificate in --${flag} ${event}; ${remedy}`, {
        'expires-at': new Date(expiresAt).toISOString(),
      });
    }
  }
}
