import { isFailedVerdict } from '@conclave/center-api';
import { type StoredVerdict, type VerdictRow } from '../../fleet/verdict/verdict-row.js';
import { readRelease } from '../../platform/namespace/stored-namespace.js';
import { type DriverView } from '../evidence/driver-view.js';
import { LivenessProbe } from '../evidence/liveness-probe.js';
import { type Change } from '../evidence/sampling.js';
import { bakedMs, isBaked, isOverdue } from './bake.js';
import { decide, type Decision } from './decision.js';
import { nextDecisionMs, Observer, type Seen } from './observer.js';
import { changeOf } from './release-work.js';
import { restartWatchOf } from './restart-groups.js';
import { type VerdictWrites } from './verdict-writes.js';
import { witnessesOf } from './witnesses.js';

/** A successor repeats at most this much of the deadline or the bake. */
const checkpointMs = 5_000;
/** Most responses to a probe arrive long before the next regular decision. */
const confirmationPollMs = 200;

/** The time until the bake ends or a checkpoint is due. */
function untilNextWrite(stored: VerdictRow, row: VerdictRow): number | undefined {
  return nextDecisionMs(
    stored.observedMs + checkpointMs - row.observedMs,
    (row.bake?.ms ?? 0) - bakedMs(row),
  );
}

/** One pending verdict during one term of a driver. */
export class ObservedRelease {
  readonly phase = 'pending';
  private readonly observer: Observer;
  private readonly probe: LivenessProbe;
  /** An observed failure stands, also while it cannot be written. A success must still hold when it is. */
  private failure: Decision | undefined;
  private isConfirming = false;

  constructor(
    private readonly fleet: DriverView,
    private readonly writes: VerdictWrites,
    row: VerdictRow,
  ) {
    this.observer = new Observer(fleet, row);
    this.probe = new LivenessProbe(fleet.sources.signs, this.observer.signal);
  }

  close(): void {
    this.observer.close();
  }

  /** Makes one decision and writes it. Calls must not overlap. @returns when to call it again, if soon (resolves). */
  async advance(stored: StoredVerdict): Promise<number | void> {
    const { observer, writes, fleet } = this;
    if (observer.signal.aborted) return;
    if (!observer.hasBegun && (await writes.endIfRestored(stored, fleet.term.fence))) return;
    const pauseMs = await observer.tick(stored);
    if (pauseMs !== 0) return pauseMs;
    const conclusion = this.failure ?? (await this.decide(stored));
    const { row } = observer;
    if (conclusion === undefined) {
      const isLongBakeNew = stored.row.bake === undefined && (row.bake?.ms ?? 0) > checkpointMs;
      if (isLongBakeNew || row.observedMs >= stored.row.observedMs + checkpointMs)
        await writes.checkpoint(stored, row, fleet.term.fence);
      return this.isConfirming ? confirmationPollMs : untilNextWrite(stored.row, row);
    }
    if (await writes.conclude(stored, conclusion, fleet.term.fence)) observer.close();
  }

  /** Undefined while the verdict is pending. */
  private async decide({ createRevision }: StoredVerdict): Promise<Decision | undefined> {
    const { observer, probe } = this;
    const isConfirmed = await probe.isConfirmed();
    const seen = await observer.look(observer.row.documents, createRevision);
    const isUndone = await this.isUndone(seen);
    const decision = decide(observer.row, { ...seen, isUndone, hasSuspicion: observer.work.hasSuspicion });
    const { row, needsProof } = decision;
    observer.row = { ...row, state: 'pending', notRolledBack: undefined, mayBeIntended: undefined };
    if (row.state !== 'pending' && needsProof !== true) {
      if (isFailedVerdict(row.state)) this.failure = decision;
      return decision;
    }
    const change = changeOf(row, seen.sample, isBaked(row));
    if (row.state === 'pending') probe.reset();
    const isProbing = row.state !== 'pending' && !isConfirmed && this.keepProbing(row, seen);
    const awaitsCounts = !isOverdue(row) && observer.work.outstanding(change) !== undefined;
    if (row.state !== 'pending' && !isProbing && !awaitsCounts)
      return this.withRestartWatch(this.withWholeCounts(decision, change), seen);
    this.isConfirming = row.state !== 'pending';
    observer.work.follow(change);
    return undefined;
  }

  private withWholeCounts(decision: Decision, change: Change): Decision {
    const { row } = decision;
    if (row.requests?.findings === undefined) return decision;
    const findings = row.requests.findings.map((each) => this.observer.work.recounted(each, change));
    return { ...decision, row: { ...row, requests: { ...row.requests, findings } } };
  }

  /** A release that has passed is watched further if processes will first run some of its values after a restart. */
  private withRestartWatch(decision: Decision, { results }: Seen): Decision {
    const { row } = decision;
    if (isFailedVerdict(row.state)) return decision;
    const readers = new Set(results.map(({ process }) => process));
    const tasks = this.fleet.sources.history.taskRunsIn(row.env);
    return { ...decision, row: { ...row, restartWatch: restartWatchOf(row, [...readers], tasks) } };
  }

  /** @returns false if no instance can be probed. */
  private keepProbing(row: VerdictRow, { results }: Seen): boolean {
    const witnesses = this.probe.hasBegun ? [] : witnessesOf(row, results);
    if (witnesses.length > 0) this.probe.begin(row.env, witnesses);
    return this.probe.hasBegun;
  }

  /** True when a rollback has replaced one of the namespaces. */
  private async isUndone({ findings }: Seen): Promise<boolean> {
    const { client } = this.fleet.sources;
    const { env, documents } = this.observer.row;
    const successors = documents
      .filter((_, at) => findings[at] === undefined)
      .map(({ app, namespace, release }) =>
        readRelease(client, { env, app, namespace }, BigInt(release) + 1n),
      );
    return (await Promise.all(successors)).some((head) => head === undefined || head.restores !== undefined);
  }
}
