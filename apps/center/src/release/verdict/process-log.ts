import { loadingCapability, probeCapability, stopCapability } from '@conclave/config-model';
import { type Report } from '../../fleet/instance/taken-releases.js';
import { identityOf } from '../../fleet/verdict/recent-ends.js';
import { type Counted } from '../rollout/requests/sampling.js';

export interface ProcessEnd {
  /** `crashed` was reported. `expired` and `replaced` were unannounced, and the process may still return. */
  readonly kind: 'stopped' | 'crashed' | 'expired' | 'replaced';
  /** In observed time. */
  readonly atMs: number;
  /** True when the process must have ended before the release. */
  readonly isEarlier: boolean;
}

/** One run of an instance, since a release. */
export interface LoggedProcess {
  /** Its report at the release; absent if it came later. */
  readonly first?: Report | undefined;
  /** True when it began before the release, even if it reported only later. */
  readonly isOlder: boolean;
  /** Its last report before a stop, and its last report of all. */
  active: Report;
  last: Report;
  end?: ProcessEnd | undefined;
}

export interface Moment {
  readonly observedMs: number;
  /** Includes the time in which no center observed. */
  readonly sinceReleaseMs: number;
}

/**
 * A report's lease lasts 15 s and is renewed every 5 s. So a report that expires sooner after a release belongs to a
 * process that had already ended.
 */
const earliestExpiryMs = 9_000;

/** Follows processes through their reports, which show neither a process that has ended nor why it did. */
export class ProcessLog {
  private readonly processes = new Map<string, LoggedProcess>();
  private readonly byKey = new Map<string, LoggedProcess>();

  /** @param reports those at the release, by key. */
  constructor(
    reports: ReadonlyMap<string, Report>,
    private readonly releasedAt: number,
  ) {
    for (const [key, report] of reports) {
      const end = report.row.stopping && ({ kind: 'stopped', atMs: 0, isEarlier: true } as const);
      const process = { first: report, isOlder: true, active: report, last: report, end };
      this.processes.set(identityOf(report), process);
      this.byKey.set(key, process);
    }
  }

  get all(): readonly LoggedProcess[] {
    return [...this.processes.values()];
  }

  get size(): number {
    return this.processes.size;
  }

  get keys(): readonly string[] {
    return [...this.byKey.keys()];
  }

  put(key: string, report: Report, { observedMs: atMs }: Moment): void {
    const { stopping, crashed, startedAt = Infinity } = report.row;
    const known = this.processes.get(identityOf(report));
    if (this.byKey.get(key) !== known)
      this.vacate(key, { kind: 'replaced', atMs, isEarlier: startedAt < this.releasedAt });
    if (known === undefined && stopping === true) return;
    const process = known ?? { isOlder: startedAt < this.releasedAt, active: report, last: report };
    process.last = report;
    if (stopping !== true) process.active = report;
    const kind = crashed === true ? 'crashed' : stopping && 'stopped';
    process.end = kind && { kind, atMs, isEarlier: false };
    this.processes.set(identityOf(report), process);
    this.byKey.set(key, process);
  }

  /** @param isSeen false when the history is compacted, so that an announcement may have been missed. */
  delete(key: string, { observedMs: atMs, sinceReleaseMs }: Moment, isSeen = true): void {
    this.vacate(key, {
      kind: isSeen ? 'expired' : 'stopped',
      atMs,
      isEarlier: sinceReleaseMs < earliestExpiryMs,
    });
  }

  private vacate(key: string, end: ProcessEnd): void {
    const process = this.byKey.get(key);
    this.byKey.delete(key);
    if (process === undefined) return;
    const { sharedId, capabilities = [], crashed } = process.last.row;
    // A client that shares its ID moves between two keys.
    if (sharedId !== undefined && [...this.byKey.values()].includes(process)) return;
    if (process.end !== undefined) return;
    if (crashed === true) process.end = { ...end, isEarlier: true };
    else process.end = capabilities.includes(stopCapability) ? end : { ...end, kind: 'stopped' };
  }
}

export function countedOf({ id: { app, instance }, row }: Report): Counted {
  return {
    app,
    instance,
    build: row.build,
    sharedId: row.sharedId?.instanceId,
    startedAt: row.startedAt,
    takesProbes: row.capabilities?.includes(probeCapability) === true,
    isLoading: row.capabilities?.includes(loadingCapability) === true,
  };
}
