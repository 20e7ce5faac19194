import { type StateView } from '@conclave/client';
import { currentKey } from '@conclave/config-model';
import { type Instances } from '../../fleet/instance/instances.js';
import { type Report } from '../../fleet/instance/taken-releases.js';
import { type RecentEnds } from '../../fleet/verdict/recent-ends.js';
import { type Promotion } from '../../pipeline/publishing/candidate.js';
import { type Term } from '../../platform/jobs/job.js';
import { type CenterClock } from '../../platform/runtime/runtime.js';
import { type LiveRow } from '../../platform/store/live-rows.js';
import { type Readership } from '../../platform/store/readership.js';
import { classify } from '../../platform/store/store-errors.js';
import { type Observation } from './assessment.js';
import { ableToTest, candidatesToProbe, nameOf, processOf } from './cohort.js';
import { decide, type Decision, type DriverMemory, initialMemory } from './decision.js';
import { type FinishedProcesses } from './finished-processes.js';
import { type FleetWatch, gapMaxMs } from './fleet-watch.js';
import { type Reader, Readers } from './readers.js';
import { effectOf } from './requests/evidence.js';
import { type RequestProbes } from './requests/request-probes.js';
import { RequestWatch } from './requests/request-watch.js';
import { changeOfRollout } from './requests/sampling.js';
import {
  grayKeysOf,
  namespacesOf,
  type RolloutProgress,
  type RolloutRow,
  type StoredRollout,
} from './rollout-row.js';
import { type RolloutSteps } from './rollout-steps.js';
import { type SignsOfLife } from './signs-of-life.js';
import { surroundingsOf } from './surroundings.js';

/** Longer than the wait for signs of life, during which the driver writes nothing. */
const rejectionMs = 30_000;

export interface DrivingContext {
  readonly fleet: FleetWatch;
  readonly finished: FinishedProcesses;
  readonly ends: RecentEnds;
  readonly steps: RolloutSteps;
  readonly instances: Instances;
  readonly readership: Readership;
  readonly signs: SignsOfLife;
  readonly probes: RequestProbes;
  readonly clock: CenterClock;
  readonly term: Term;
}

/** One attempt to get the cohort's signs of life. It runs next to the decisions, so that a failure still aborts. */
interface Confirmation {
  readonly result: Promise<boolean>;
  isSettled: boolean;
}

/**
 * One rollout during one term of a driver.
 *
 * Invariant: `memory` belongs to the stored progress, so it is kept only when the decision was written.
 */
export class DrivenRollout {
  private readonly readers: Readers;
  private readonly requests: RequestWatch;
  private memory: DriverMemory;
  private decidedAt: number;
  /** It is dropped by any decision that does not wait for it. */
  private confirmation: Confirmation | undefined;
  /** The revision of a row that this driver has replaced. The watch delivers its successor a moment later. */
  private replaced = 0n;
  /** The permanent error of the last write. */
  private rejection: { readonly error: unknown; readonly at: number } | undefined;

  constructor(
    private readonly context: DrivingContext,
    row: RolloutRow,
  ) {
    this.readers = new Readers(row);
    this.requests = new RequestWatch(context.probes, context.clock);
    this.decidedAt = context.clock.wall();
    this.memory = initialMemory(row, Math.abs(this.decidedAt - row.startedAt) > gapMaxMs);
  }

  /** Makes one decision and writes it. Calls must not overlap. */
  async advance(stored: StoredRollout, config: StateView<LiveRow>): Promise<void> {
    if (stored.revision <= this.replaced) return;
    const { steps, fleet, instances, readership, clock } = this.context;
    const { env, documents, progress } = stored.row;
    // The view can lag behind the rollout's row, so only the store can confirm that a release has ended it.
    const isSuperseded =
      !looksIntact(stored.row, config) && (await steps.intactGray(stored.row)) === undefined;
    // It must precede the reports, which are part of the proof.
    const isConfirmed = await this.isConfirmed();
    const reports = fleet.reports(env);
    const readers = this.readers.of(await instances.readers(env, documents, reports));
    const { digest, revisions } = surroundingsOf(stored.row, readers, await readership.graph(env), config);
    const now = clock.wall();
    const row = {
      ...stored.row,
      progress: { ...progress, requests: this.requests.evidence(progress.requests) },
    };
    const decision: Decision = isSuperseded
      ? { kind: 'abort', reason: { code: 'superseded' } }
      : this.decide(row, { now, readers, surroundings: digest, isConfirmed }, unlinked(reports, readers));
    if (decision.kind === 'continue') {
      // The confirmation lasts until the end of the bake is written, so that a rejected write is repeated at once.
      if (!(isConfirmed && endsBake(row, decision.progress))) this.observe(row, decision.progress, readers);
      if (this.isStored(progress, decision.progress)) {
        this.keep(decision.memory, now);
        return this.repeatRejection(now);
      }
      // A hold applies even if it cannot be written, which is likely during an outage.
      if (decision.memory.hold !== undefined) this.keep(decision.memory, now);
    }
    if (!(await this.noteRejection(this.write({ ...stored, row }, decision, readers, revisions)))) return;
    this.replaced = stored.revision;
    if (decision.kind !== 'continue') return;
    this.keep(decision.memory, now);
    if (decision.progress.isConfirming !== true) this.observe(row, decision.progress, readers);
  }

  private observe(row: RolloutRow, progress: RolloutProgress, readers: readonly Reader[]): void {
    this.confirm(row, progress, readers);
    this.requests.follow(changeOfRollout(row, progress, readers));
  }

  /** New request counts wait for the next write, unless they are due. */
  private isStored(stored: RolloutProgress, next: RolloutProgress): boolean {
    const isSame = JSON.stringify({ ...next, requests: stored.requests }) === JSON.stringify(stored);
    return isSame && !this.requests.isDue(stored.requests, next.requests);
  }

  private async write(
    stored: StoredRollout,
    decision: Decision,
    readers: readonly Reader[],
    bakedWith: Promotion['bakedWith'],
  ): Promise<boolean> {
    const { steps, probes, term } = this.context;
    if (decision.kind !== 'continue') return steps.apply(stored, decision, term.fence, bakedWith);
    const { env, progress: before } = stored.row;
    const progress = await probes.withPasts(env, before.cohort, decision.progress, readers);
    return steps.apply(stored, { ...decision, progress }, term.fence, bakedWith);
  }

  private async noteRejection(write: Promise<boolean>): Promise<boolean> {
    this.rejection = undefined;
    try {
      return await write;
    } catch (error) {
      if (classify(error) === 'permanent') this.rejection = { error, at: this.context.clock.wall() };
      throw error;
    }
  }

  /** Keeps the job failing between two rejected writes, because a decision without a write proves no recovery. */
  private repeatRejection(now: number): void {
    const { rejection } = this;
    if (rejection !== undefined && Math.abs(now - rejection.at) < rejectionMs) throw rejection.error;
  }

  private keep(memory: DriverMemory, at: number): void {
    this.memory = memory;
    this.decidedAt = at;
  }

  /** @throws the error of a failed attempt (rejects). The next decision then begins another one. */
  private async isConfirmed(): Promise<boolean> {
    const { confirmation } = this;
    if (confirmation?.isSettled !== true) return false;
    this.confirmation = undefined;
    const isConfirmed = await confirmation.result;
    if (isConfirmed) this.confirmation = confirmation;
    return isConfirmed;
  }

  /** It includes the next step's canaries, because the report of a crashed one would abort the rollout. */
  private confirm(
    { env, plan }: RolloutRow,
    { cohort, isConfirming, step, ...exclusions }: RolloutProgress,
    readers: readonly Reader[],
  ): void {
    if (isConfirming !== true) this.confirmation = undefined;
    if (isConfirming !== true || this.confirmation !== undefined) return;
    const { signs, term } = this.context;
    const selected = new Set(cohort.map(nameOf));
    const canaries = readers.filter((reader) => selected.has(nameOf(reader)));
    const next = plan.steps[step + 1];
    const candidates =
      next === undefined
        ? []
        : candidatesToProbe(next, cohort, ableToTest(readers, exclusions), step + 2 === plan.steps.length);
    const result = signs.confirm(env, [...canaries, ...candidates], term.signal);
    const confirmation: Confirmation = (this.confirmation = { result, isSettled: false });
    void Promise.allSettled([result]).then(() => (confirmation.isSettled = true));
  }

  private decide(
    row: RolloutRow,
    seen: Pick<Observation, 'now' | 'readers' | 'surroundings' | 'isConfirmed'>,
    others: ReadonlySet<string>,
  ): Decision {
    const { env, plan, progress, startedAt } = row;
    const { fleet, ends } = this.context;
    const gapMs = seen.now - this.decidedAt;
    const isContinuous = gapMs >= 0 && gapMs <= gapMaxMs;
    return decide(plan, progress, this.memory, {
      elapsedMs: isContinuous ? gapMs : 0,
      isLive: isContinuous && fleet.isLive,
      ...seen,
      findings: progress.requests?.findings?.filter((each) => effectOf(row, each) === 'stops') ?? [],
      outstanding: this.requests.outstanding(changeOfRollout(row, progress, seen.readers)),
      stepBeganAt: progress.stepBeganAt ?? startedAt,
      crashed: fleet.crashed,
      recentDeaths: () => this.readers.ofDead(ends.deathsIn(env)),
      tasks: this.context.finished.tasksOf(row, this.readers),
      stopped: { has: (process) => fleet.stopped.has(process) || others.has(process) },
    });
  }
}

/** The running processes that read none of the namespaces. A canary becomes one when a release removes its base. */
function unlinked(reports: readonly Report[], readers: readonly Reader[]): ReadonlySet<string> {
  const processes = new Set(reports.map(({ id, row }) => processOf({ ...id, startedAt: row.startedAt })));
  for (const reader of readers) processes.delete(processOf(reader));
  return processes;
}

function endsBake({ plan, progress }: RolloutRow, next: RolloutProgress): boolean {
  return next.step > progress.step || (next.bakedMs > progress.bakedMs && next.bakedMs === plan.bakeMs);
}

function looksIntact(row: RolloutRow, { entries }: StateView<LiveRow>): boolean {
  const isSameCurrent = namespacesOf(row).every(
    (id, at) => String(entries.get(currentKey(id))?.modRevision ?? 0n) === row.documents[at]!.seenCurrent,
  );
  return isSameCurrent && grayKeysOf(row).every((key) => entries.has(key));
}
