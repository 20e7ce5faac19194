import { type StateView } from '@conclave/client';
import { currentKey } from '@conclave/config-model';
import { type Instances } from '../../fleet/instance/instances.js';
import { type Report } from '../../fleet/instance/taken-releases.js';
import { type Term } from '../../platform/jobs/job.js';
import { type CenterClock } from '../../platform/runtime/runtime.js';
import { type LiveRow } from '../../platform/store/live-rows.js';
import { type Readership } from '../../platform/store/readership.js';
import { type Observation } from './assessment.js';
import { ableToTest, candidatesToProbe, nameOf, processOf } from './cohort.js';
import { decide, type Decision, type DriverMemory, initialMemory } from './decision.js';
import { type FleetWatch, gapMaxMs } from './fleet-watch.js';
import { type Reader, Readers } from './readers.js';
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

export interface DrivingContext {
  readonly fleet: FleetWatch;
  readonly steps: RolloutSteps;
  readonly instances: Instances;
  readonly readership: Readership;
  readonly signs: SignsOfLife;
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
  private memory: DriverMemory;
  private decidedAt: number;
  /** It is dropped by any decision that does not wait for it. */
  private confirmation: Confirmation | undefined;
  /** The revision of a row that this driver has replaced. The watch delivers its successor a moment later. */
  private replaced = 0n;

  constructor(
    private readonly context: DrivingContext,
    row: RolloutRow,
  ) {
    this.readers = new Readers(row);
    this.decidedAt = context.clock.wall();
    this.memory = initialMemory(row, Math.abs(this.decidedAt - row.startedAt) > gapMaxMs);
  }

  /** Makes one decision and writes it. Calls must not overlap. */
  async advance(stored: StoredRollout, config: StateView<LiveRow>): Promise<void> {
    if (stored.revision <= this.replaced) return;
    const { steps, fleet, instances, readership, clock, term } = this.context;
    const { row } = stored;
    // The view can lag behind the rollout's row, so only the store can confirm that a release has ended it.
    const isSuperseded = !looksIntact(row, config) && (await steps.intactGray(row)) === undefined;
    // It must precede the reports, which are part of the proof.
    const isConfirmed = await this.isConfirmed();
    const reports = fleet.reports(row.env);
    const readers = this.readers.of(await instances.readers(row.env, row.documents, reports));
    const { digest, revisions } = surroundingsOf(row, readers, await readership.graph(row.env), config);
    const now = clock.wall();
    const decision: Decision = isSuperseded
      ? { kind: 'abort', reason: { code: 'superseded' } }
      : this.decide(row, { now, readers, surroundings: digest, isConfirmed }, unlinked(reports, readers));
    // The confirmation lasts until the end of the bake is written, so that a rejected write is repeated at once.
    if (decision.kind === 'continue' && !(isConfirmed && endsBake(row, decision.progress)))
      this.confirm(row, decision.progress, readers);
    const isSame =
      decision.kind === 'continue' &&
      JSON.stringify(decision.progress) === JSON.stringify(stored.row.progress);
    if (!isSame) {
      // A hold applies even if it cannot be written, which is likely during an outage.
      if (decision.kind === 'continue' && decision.memory.hold !== undefined) this.keep(decision.memory, now);
      if (!(await steps.apply(stored, decision, term.fence, revisions))) return;
      this.replaced = stored.revision;
      if (isConfirmed) this.confirmation = undefined;
    }
    if (decision.kind === 'continue') this.keep(decision.memory, now);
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
    { plan, progress, startedAt }: RolloutRow,
    seen: Pick<Observation, 'now' | 'readers' | 'surroundings' | 'isConfirmed'>,
    others: ReadonlySet<string>,
  ): Decision {
    const { fleet } = this.context;
    const gapMs = seen.now - this.decidedAt;
    const isContinuous = gapMs >= 0 && gapMs <= gapMaxMs;
    return decide(plan, progress, this.memory, {
      elapsedMs: isContinuous ? gapMs : 0,
      isLive: isContinuous && fleet.isLive,
      ...seen,
      stepBeganAt: progress.stepBeganAt ?? startedAt,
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
