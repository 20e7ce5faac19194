import { Buffer } from 'node:buffer';
import { etcdserverpb, type ProtocolError } from '@conclave/protocol';
import { type Counter } from '../engine/platform/meter.js';
import { type RequestCaller } from '../engine/requests/method.js';
import { type HttpServices } from './http-services.js';
import { type AlarmKind, type MemberState } from './member-state.js';

/** The answer of `/health`. The field `health` is text, as in etcd. */
export interface Health {
  readonly health: 'true' | 'false';
  readonly reason: string;
  /** A danger that does not keep the member from serving. */
  readonly warning?: string;
}

/** A named check of `/livez` or `/readyz`. Resolves with the problem, or with undefined. */
type Check = () => Promise<string | undefined>;

export type Probe = 'livez' | 'readyz';

export interface CheckResult {
  readonly name: string;
  readonly isExcluded: boolean;
  /** The problem; undefined when there is none. */
  readonly problem: string | undefined;
}

type HealthServices = Pick<
  HttpServices,
  'methods' | 'state' | 'registry' | 'healthReadTimeoutMs' | 'openPeerUrls'
>;

/** With these errors the store is alive, but wants credentials. */
const answersAnyway: ReadonlySet<string | undefined> = new Set(['UserEmpty', 'PermissionDenied']);

/**
 * Decides whether this member is healthy by the same rules as etcd: its alarms, its leader, and a read of one
 * key.
 */
export class HealthChecker {
  private readonly checks: Readonly<Record<Probe, ReadonlyMap<string, Check>>>;
  private readonly successes: Counter;
  private readonly failures: Counter;

  constructor(private readonly services: HealthServices) {
    const { state, registry: meter } = services;
    this.successes = meter.counter(
      'etcd_server_health_success',
      'The total number of successful health checks.',
    );
    this.failures = meter.counter('etcd_server_health_failures', 'The total number of failed health checks.');
    const serializableRead: [string, Check] = ['serializable_read', () => this.read(true)];
    this.checks = {
      // A member that is out of service rejects reads. It counts as alive, because it returns by itself, and a
      // restart would only cost its vote. The same holds while a restore is pending.
      livez: new Map<string, Check>([
        [
          'serializable_read',
          async () =>
            (doubtOf(state) ?? state.outOfServiceText()) === undefined && !isRestoring(state)
              ? this.read(true)
              : undefined,
        ],
      ]),
      readyz: new Map<string, Check>([
        ['data_corruption', async () => (isCorrupt(state) ? 'alarm activated: CORRUPT' : doubtOf(state))],
        serializableRead,
        ['linearizable_read', () => this.read(state.isLearner())],
        ['non_learner', async () => (state.isLearner() ? 'the member is a learner' : undefined)],
      ]),
    };
  }

  /**
   * Answers the old endpoint `/health`.
   *
   * @param excluded the alarms to ignore.
   * @param serializable checks only whether this member answers, not whether the cluster has a quorum.
   */
  async health(excluded: ReadonlySet<string>, serializable: boolean): Promise<Health> {
    const reason = await this.reason(excluded, serializable);
    (reason === undefined ? this.successes : this.failures).add(1);
    if (reason !== undefined) return { health: 'false', reason };
    const warning = [this.damageWarning(), this.openPeerWarning()].filter(Boolean).join('; ');
    return { health: 'true', reason: '', ...(warning === '' ? {} : { warning }) };
  }

  /** Damage alone fails no check: the member leaves service by itself as soon as a sound one can replace it. */
  private damageWarning(): string | undefined {
    const damage = this.services.state.damageText?.();
    return damage && `DAMAGED:${damage}`;
  }

  /** Logins keep nobody out who can pass for a member. */
  private openPeerWarning(): string | undefined {
    const { openPeerUrls, state } = this.services;
    if (openPeerUrls.length === 0 || !state.isAuthEnabled()) return undefined;
    return `authentication is enabled, but any host that reaches ${openPeerUrls.join(', ')} can impersonate a member`;
  }

  private async reason(excluded: ReadonlySet<string>, serializable: boolean): Promise<string | undefined> {
    const alarm = this.services.state.alarms().find((kind: AlarmKind) => !excluded.has(kind));
    if (alarm !== undefined) return `ALARM ${alarm}`;
    const doubt = doubtOf(this.services.state);
    const outOfService = this.services.state.outOfServiceText();
    if (doubt !== undefined) return `IN DOUBT:${[doubt, outOfService ?? []].flat().join('; ')}`;
    if (outOfService !== undefined) return `OUT OF SERVICE:${outOfService}`;
    if (isRestoring(this.services.state)) return serializable ? undefined : restoring;
    if (!serializable && this.services.state.leader() === 0n) return 'RAFT NO LEADER';
    const problem = await this.read(serializable || this.services.state.isLearner());
    return problem === undefined ? undefined : `RANGE ERROR:${problem}`;
  }

  checkNames(probe: Probe): readonly string[] {
    return [...this.checks[probe].keys()];
  }

  /** Runs all checks of a probe, or only the named one. */
  async run(probe: Probe, excluded: ReadonlySet<string>, only?: string): Promise<readonly CheckResult[]> {
    const selected = [...this.checks[probe]].filter(([name]) => only === undefined || name === only);
    return Promise.all(
      selected.map(async ([name, check]) => {
        const isExcluded = excluded.has(name);
        const problem = isExcluded ? undefined : await check();
        if (!isExcluded) this.record(probe, name, problem === undefined);
        return { name, isExcluded, problem };
      }),
    );
  }

  private record(probe: Probe, name: string, isWell: boolean): void {
    const help = 'The result of each kind of health check, 1 when it passed last.';
    this.services.registry.gauge('etcd_server_healthcheck', help, { type: probe, name }).set(isWell ? 1 : 0);
    const status = isWell ? 'success' : 'error';
    this.services.registry
      .counter('etcd_server_healthchecks_total', 'The total number of health checks.', {
        type: probe,
        name,
        status,
      })
      .add(1);
  }

  /**
   * Reads one key. Resolves with the error, or with undefined when the store answers. A learner only serves
   * serializable reads, so it is checked with those and with whether it knows a leader.
   */
  private read(serializable: boolean): Promise<string | undefined> {
    if (isRestoring(this.services.state)) return Promise.resolve(restoring);
    const outOfService = this.services.state.outOfServiceText();
    if (outOfService !== undefined) return Promise.resolve(outOfService);
    const range = this.services.methods.get('/etcdserverpb.KV/Range');
    if (range?.kind !== 'unary') return Promise.resolve('the store is not served');
    const request = etcdserverpb.RangeRequest.encode(
      etcdserverpb.RangeRequest.fromPartial({
        key: Buffer.from('health'),
        limit: 1n,
        keys_only: true,
        serializable,
      }),
    ).finish();
    return new Promise((resolve) => {
      const context: RequestCaller = {
        token: undefined,
        isOwn: true,
        requireLeader: false,
        onCancel: undefined,
      };
      const timer = setTimeout(() => {
        resolve('context deadline exceeded');
        context.onCancel?.();
      }, this.services.healthReadTimeoutMs);
      range.call(request, context, (error) => {
        clearTimeout(timer);
        resolve(describe(error));
      });
    });
  }
}

const restoring = 'RESTORING: waiting for a quorum and for --restore-grace';

function isRestoring(state: MemberState): boolean {
  return state.isRestoring?.() === true;
}

function isCorrupt(state: MemberState): boolean {
  return state.alarms().includes('CORRUPT');
}

/**
 * The reason why this member serves no requests although there is no alarm; undefined when its data are
 * sound.
 */
function doubtOf(state: MemberState): string | undefined {
  switch (state.integrity()) {
    case 'sound':
      return undefined;
    case 'results-differ':
      return 'the applied state of this member differs from the majority; waiting for a snapshot from the leader';
    case 'log-differs':
      return 'the log of this member differs from the majority; waiting for a snapshot from the leader';
  }
}

function describe(error: ProtocolError | undefined): string | undefined {
  return error === undefined || answersAnyway.has(error.reason) ? undefined : error.message;
}

/** The text of a probe: `ok`, or one line per check if there is a problem or the caller wants all of them. */
export function probeText(results: readonly CheckResult[], isVerbose: boolean): string {
  const isWell = results.every(({ problem }) => problem === undefined);
  if (isWell && !isVerbose) return 'ok\n';
  const lines = results.map(({ name, isExcluded, problem }) => {
    if (isExcluded) return `[+]${name} excluded: ok\n`;
    return problem === undefined ? `[+]${name} ok\n` : `[-]${name} failed: ${problem}\n`;
  });
  return lines.join('') + (isWell ? 'ok\n' : '');
}
