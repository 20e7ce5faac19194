import { type GrayRow } from '@conclave/config-model';
import { type Clock } from '../../base/runtime.js';
import { type LoadedRelease } from '../receiving/release-content.js';

/** The spread when the publisher does not know the number of instances. */
const spreadDefaultMs = 1_000;
const spreadMaxMs = 60_000;
const quietMaxMs = 1_000;
/** The spread is a fifth of a millisecond per instance. With TLS, a delivery can take a whole one. */
const quietPerSpread = 5;
/** No caller waits for the reports after an abort, so they are slower than those of a release. */
const formerCanariesPerMs = 2;

/**
 * Decides how long a report waits. A report costs the store far more than a delivery, so a large fleet stays quiet
 * while a change is still being delivered, and then spreads its reports.
 */
export class ReportPacing {
  private change = { quietUntil: 0, fleetMs: 0 };

  /** @param releases returns the releases that the instance has received, one per namespace. */
  constructor(
    private readonly clock: Clock,
    private readonly releases: () => readonly (LoadedRelease | undefined)[],
  ) {}

  /** Records that a namespace of a running instance has changed its release. */
  changed(before: LoadedRelease | undefined, after: LoadedRelease | undefined): void {
    // The end of a gray release writes no row, and the current release may be older than the fleet.
    const hasLeftGray = before?.gray !== undefined && after?.gray === undefined;
    const left = hasLeftGray ? (before.head as GrayRow) : undefined;
    const canaries = left?.cohort?.size ?? left?.match.instances?.length ?? 0;
    const spreadMs = after?.head.spreadMs ?? 0;
    const fleetMs = Math.max(spreadMs, Math.floor(canaries / formerCanariesPerMs));
    const quietMs = Math.min(Math.max(spreadMs * quietPerSpread, fleetMs), quietMaxMs);
    this.change = { quietUntil: this.clock.monotonic() + quietMs, fleetMs };
  }

  delayMs(random: () => number): number {
    const { quietUntil, fleetMs } = this.change;
    const quietMs = Math.max(0, quietUntil - this.clock.monotonic());
    const newest = this.releases().reduce(
      (a, b) => ((b?.modRevision ?? 0n) > (a?.modRevision ?? 0n) ? b : a),
      undefined,
    );
    const spreadMs = Math.max(newest?.head.spreadMs ?? spreadDefaultMs, quietMs > 0 ? fleetMs : 0);
    return spreadMs === 0 ? 0 : quietMs + random() * Math.min(spreadMs, spreadMaxMs);
  }
}
