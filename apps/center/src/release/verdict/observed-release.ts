import { hasPassed, isFailedVerdict } from '@conclave/center-api';
import { formatRef } from '@conclave/config-model';
import { type Instances } from '../../fleet/instance/instances.js';
import { type Report } from '../../fleet/instance/taken-releases.js';
import { type StoredVerdict, type VerdictRow } from '../../fleet/verdict/verdict-row.js';
import { type Term } from '../../platform/jobs/job.js';
import { type CenterClock, type StoreClient } from '../../platform/runtime/runtime.js';
import { type LiveRows } from '../../platform/store/live-rows.js';
import { nameOf } from '../rollout/cohort.js';
import { type FleetWatch, gapMaxMs } from '../rollout/fleet-watch.js';
import { type SignsOfLife } from '../rollout/signs-of-life.js';
import { decide, type Decision, isOwn, type Observation } from './decision.js';
import { findingsOf } from './findings.js';
import { type Moment } from './process-log.js';
import { type Finding, processResult } from './process-result.js';
import { ReportReplay } from './report-replay.js';
import { Settling } from './settling.js';
import { type VerdictWrites } from './verdict-writes.js';

/** A successor repeats at most this much of the deadline. */
const checkpointMs = 5_000;
/** An older CLI polls twice a second. If it missed the failure, it would take the rollback's progress for its own. */
const olderCliMs = 2_000;
const catchUpMs = 50;
/** A decision reads every process. In a large fleet, reports change all the time, so decisions would never pause. */
const processesPerMs = 5;

export interface ObservingContext {
  readonly client: StoreClient;
  readonly fleet: FleetWatch;
  readonly rows: LiveRows;
  readonly instances: Instances;
  readonly writes: VerdictWrites;
  readonly signs: SignsOfLife;
  readonly clock: CenterClock;
  readonly term: Term;
}

/** One pending verdict during one term of a driver. */
export class ObservedRelease {
  private readonly closing = new AbortController();
  private replay: ReportReplay | undefined;
  /** The time of the previous decision, unless observation has been interrupted since. */
  private observedAt: number | undefined;
  /** In observed time. */
  private nextDecisionAtMs = 0;
  /** An observed failure stands, also while it cannot be written. A success must still hold when it is. */
  private failure: Decision | undefined;
  private readonly settling: Settling;

  /** @param row is ahead of the stored one by up to a checkpoint. */
  constructor(
    private readonly context: ObservingContext,
    private row: VerdictRow,
  ) {
    this.settling = new Settling(context.signs, AbortSignal.any([context.term.signal, this.closing.signal]));
  }

  close(): void {
    this.closing.abort();
  }

  /** Makes one decision and writes it. Calls must not overlap. @returns when to call it again, if soon (resolves). */
  async advance(stored: StoredVerdict): Promise<number | void> {
    const { writes, term } = this.context;
    if (this.closing.signal.aborted) return;
    if (this.replay === undefined && (await writes.endIfRestored(stored, term.fence))) return;
    const replay = await this.replayOf(stored);
    if (!replay.hasCaughtUp) return catchUpMs;
    if (!this.countTime()) return;
    const pauseMs = this.nextDecisionAtMs - this.row.observedMs;
    if (pauseMs > 0) return pauseMs;
    this.nextDecisionAtMs = this.row.observedMs + Math.floor(replay.log.size / processesPerMs);
    const conclusion = this.failure ?? (await this.decide(stored, replay));
    const { row } = this;
    if (conclusion === undefined) {
      if (row.observedMs >= stored.row.observedMs + checkpointMs)
        await writes.checkpoint(stored, row, term.fence);
      return;
    }
    const delayMs = row.isImplicit === true && conclusion.toRollBack.length > 0 ? olderCliMs : 0;
    if (row.observedMs < conclusion.row.observedMs + delayMs) return;
    if (await writes.conclude(stored, conclusion, term.fence)) this.close();
  }

  /** Undefined while the verdict is pending. */
  private async decide(stored: StoredVerdict, replay: ReportReplay): Promise<Decision | undefined> {
    const isConfirmed = await this.settling.isConfirmed();
    const observation = await this.observe(stored, replay);
    const decision = decide(this.row, observation);
    const { row } = decision;
    this.row = { ...row, state: 'pending', notRolledBack: undefined };
    if (row.state === 'pending') {
      this.settling.reset();
      return undefined;
    }
    const passed = isConfirmed ? [] : runningReports(witnessesOf(row, observation), replay);
    if (passed.length > 0) {
      this.settling.hold(row, passed);
      return undefined;
    }
    if (isFailedVerdict(row.state)) this.failure = decision;
    return decision;
  }

  /** @returns false while the reports may be out of date. That time does not count. */
  private countTime(): boolean {
    const { clock, fleet } = this.context;
    const now = Math.floor(clock.wall());
    const gapMs = now - (this.observedAt ?? now);
    const isLive = fleet.isLive && gapMs >= 0 && gapMs <= gapMaxMs;
    this.observedAt = isLive ? now : undefined;
    if (isLive) this.row = { ...this.row, observedMs: this.row.observedMs + gapMs };
    return isLive;
  }

  /** @throws the error that has ended the watch (rejects). The next call then begins another replay. */
  private async replayOf(stored: StoredVerdict): Promise<ReportReplay> {
    const { client, clock, term } = this.context;
    const failure = this.replay?.failure;
    if (failure !== undefined) {
      this.replay = undefined;
      throw failure.error;
    }
    if (this.replay !== undefined) return this.replay;
    const now = (): Moment => {
      const { observedMs, releasedAt } = this.row;
      return { observedMs, sinceReleaseMs: Math.max(observedMs, clock.wall() - releasedAt) };
    };
    this.replay = await ReportReplay.open(
      client,
      stored,
      now,
      AbortSignal.any([term.signal, this.closing.signal]),
    );
    // On etcd, nothing else shows a restore.
    if (this.replay.start === 'present') this.row = { ...this.row, isHistoryLost: true };
    return this.replay;
  }

  private async observe(
    { createRevision }: StoredVerdict,
    { log, start }: ReportReplay,
  ): Promise<Observation> {
    const { rows, instances } = this.context;
    const { env, documents, observedMs } = this.row;
    await rows.view('config', createRevision);
    const inForce = await instances.inForce(env);
    // Copies, because the log changes while the readers are looked up.
    const processes = new Map(log.all.map((process) => [process.active.row, { ...process }]));
    const reports = Array.from(processes.values(), ({ active }) => active);
    const findings = documents.map(async (document): Promise<readonly Finding[] | undefined> => {
      if (String(inForce.get(formatRef(document))?.current?.release) !== document.release) return undefined;
      const results = (await instances.readers(env, [document], reports)).flatMap(
        ({ row }) => processResult(processes.get(row)!, document, inForce, observedMs) ?? [],
      );
      const found = findingsOf(results, document.app);
      const isGone = found.length === 0 && start !== 'release' && document.hadInstances;
      return isGone ? [{ app: document.app, instance: '', state: 'pending', cause: 'gone' }] : found;
    });
    return { findings: await Promise.all(findings), hasBaseline: start === 'release' };
  }
}

/**
 * The instances whose success spares a release its rollback. Those of its own apps come first, and among them those that
 * have exercised it.
 */
function witnessesOf(row: VerdictRow, { findings }: Observation): readonly Finding[] {
  const { state, policy, notRolledBack } = row;
  const isSuccess = state === 'working' || state === 'untested';
  if (policy.rollBack === 'never' || (!isSuccess && notRolledBack !== 'not-caused')) return [];
  const rankOf = (each: Finding): number => 2 * Number(!isOwn(row, each)) + Number(each.state !== 'working');
  return findings
    .flatMap((each) => each ?? [])
    .filter((each) => hasPassed(each) && (isSuccess || isOwn(row, each)))
    .sort((a, b) => rankOf(a) - rankOf(b));
}

function runningReports(findings: readonly Finding[], { log }: ReportReplay): readonly Report[] {
  const running = new Map(
    log.all.flatMap(({ last, end }) => (end ? [] : [[nameOf(last.id), last] as const])),
  );
  return [...new Set(findings.flatMap((finding) => running.get(nameOf(finding)) ?? []))];
}
