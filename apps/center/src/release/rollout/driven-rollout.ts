import { type StateView } from '@conclave/client';
import { currentKey } from '@conclave/config-model';
import { type Report } from '../../fleet/instance/taken-releases.js';
import { identityOf, processOf } from '../../fleet/processes/identity.js';
import { hasStopped } from '../../fleet/processes/lifecycle.js';
import { type Promotion } from '../../pipeline/publishing/candidate.js';
import { type LiveRow } from '../../platform/store/live-rows.js';
import { type Readership } from '../../platform/store/readership.js';
import { classify } from '../../platform/store/store-errors.js';
import { type DriverView, gapMaxMs } from '../evidence/driver-view.js';
import { LivenessProbe } from '../evidence/liveness-probe.js';
import { RequestWatch } from '../evidence/request-watch.js';
import { type Observation } from './assessment.js';
import { changeOfRollout, effectOf, withBaselines } from './canary-work.js';
import { ableToTest, candidatesToProbe, membersOf } from './cohort.js';
import { decide, type Decision } from './decision.js';
import { type Reader, Readers } from './readers.js';
import {
  grayKeysOf,
  namespacesOf,
  type RolloutProgress,
  type RolloutRow,
  type StoredRollout,
} from './rollout-row.js';
import { type RolloutSteps } from './rollout-steps.js';
import { type DriverMemory, initialMemory } from './situation.js';
import { surroundingsOf } from './surroundings.js';
import { tasksOf } from './task-history.js';

/** Longer than the wait for signs of life, during which the driver writes nothing. */
const rejectionMs = 30_000;

/**
 * One rollout during one term of a driver.
 *
 * Invariant: `memory` belongs to the stored progress, so it is kept only when the decision was written.
 */
export class DrivenRollout {
  private readonly readers: Readers;
  private readonly requests: RequestWatch;
  /** It is reset by any decision that does not wait for it. */
  private readonly probe: LivenessProbe;
  private memory: DriverMemory;
  private decidedAt: number;
  /** The revision of a row that this driver has replaced. The watch delivers its successor a moment later. */
  private replaced = 0n;
  /** The permanent error of the last write. */
  private rejection: { readonly error: unknown; readonly at: number } | undefined;

  constructor(
    private readonly fleet: DriverView,
    private readonly steps: RolloutSteps,
    private readonly readership: Readership,
    row: RolloutRow,
  ) {
    const { probes, signs, clock } = fleet.sources;
    this.readers = new Readers(row);
    this.requests = new RequestWatch(probes, clock);
    this.probe = new LivenessProbe(signs, fleet.term.signal);
    this.decidedAt = clock.wall();
    this.memory = initialMemory(row, Math.abs(this.decidedAt - row.startedAt) > gapMaxMs);
  }

  /** Makes one decision and writes it. Calls must not overlap. */
  async advance(stored: StoredRollout, config: StateView<LiveRow>): Promise<void> {
    if (stored.revision <= this.replaced) return;
    const { steps, fleet, readership } = this;
    const { instances, clock } = fleet.sources;
    const { env, documents, progress } = stored.row;
    // The view can lag behind the rollout's row, so only the store can confirm that a release has ended it.
    const isSuperseded =
      !looksIntact(stored.row, config) && (await steps.intactGray(stored.row)) === undefined;
    const isConfirmed = await this.probe.isConfirmed();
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
    const { sources, term } = this.fleet;
    if (decision.kind !== 'continue') return this.steps.apply(stored, decision, term.fence, bakedWith);
    const progress = await withBaselines(sources, stored.row, decision.progress, readers);
    return this.steps.apply(stored, { ...decision, progress }, term.fence, bakedWith);
  }

  private async noteRejection(write: Promise<boolean>): Promise<boolean> {
    this.rejection = undefined;
    try {
      return await write;
    } catch (error) {
      if (classify(error) === 'permanent') this.rejection = { error, at: this.fleet.sources.clock.wall() };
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

  /** It includes the next step's canaries, because the report of a crashed one would abort the rollout. */
  private confirm(
    { env, plan }: RolloutRow,
    { cohort, isConfirming, step, ...exclusions }: RolloutProgress,
    readers: readonly Reader[],
  ): void {
    if (isConfirming !== true) return this.probe.reset();
    if (this.probe.hasBegun) return;
    const next = plan.steps[step + 1];
    const candidates =
      next === undefined
        ? []
        : candidatesToProbe(next, cohort, ableToTest(readers, exclusions), step + 2 === plan.steps.length);
    this.probe.begin(env, [...membersOf(cohort, readers), ...candidates]);
  }

  private decide(
    row: RolloutRow,
    seen: Pick<Observation, 'now' | 'readers' | 'surroundings' | 'isConfirmed'>,
    others: ReadonlySet<string>,
  ): Decision {
    const { env, plan, progress, startedAt } = row;
    const { fleet } = this;
    const { history } = fleet.sources;
    const gapMs = seen.now - this.decidedAt;
    const isContinuous = gapMs >= 0 && gapMs <= gapMaxMs;
    const state = { plan, progress, memory: this.memory };
    return decide(state, {
      elapsedMs: isContinuous ? gapMs : 0,
      isLive: isContinuous && fleet.isLive,
      ...seen,
      findings: progress.requests?.findings?.filter((each) => effectOf(row, each) === 'stops') ?? [],
      outstanding: this.requests.outstanding(changeOfRollout(row, progress, seen.readers)),
      stepBeganAt: progress.stepBeganAt ?? startedAt,
      hasCrashed: (process) => fleet.announcedBy(env, process) === 'crashed',
      hasStopped: (process) => hasStopped(fleet.announcedBy(env, process)) || others.has(process),
      recentCrashes: () => this.readers.ofCrashed(history.crashesIn(env)),
      tasks: tasksOf(history, row, this.readers),
    });
  }
}

/** The running processes that read none of the namespaces. A canary becomes one when a release removes its base. */
function unlinked(reports: readonly Report[], readers: readonly Reader[]): ReadonlySet<string> {
  const processes = new Set(reports.map((report) => processOf(identityOf(report))));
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
