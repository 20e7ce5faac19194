import { type Comparison, type StateView } from '@conclave/client';
import { currentKey } from '@conclave/config-model';
import { type CenterClock } from '../../platform/runtime/runtime.js';
import { type LiveRow } from '../../platform/store/live-rows.js';
import { decide, type Decision, type DriverMemory, initialMemory } from './decision.js';
import { type FleetWatch } from './fleet-watch.js';
import { Readers } from './readers.js';
import { grayKeysOf, namespacesOf, type RolloutRow, type StoredRollout } from './rollout-row.js';
import { type RolloutSteps } from './rollout-steps.js';

/** A longer gap between decisions means that the process was suspended or the clock has jumped. */
const gapMaxMs = 5_000;

export interface DrivingContext {
  readonly fleet: FleetWatch;
  readonly steps: RolloutSteps;
  readonly clock: CenterClock;
  readonly fence: readonly Comparison[];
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
  /** The revision of a row that this driver has replaced. The watch delivers its successor a moment later. */
  private replaced = 0n;

  constructor(
    private readonly context: DrivingContext,
    row: RolloutRow,
  ) {
    this.readers = new Readers(row);
    this.decidedAt = context.clock.wall();
    this.memory = initialMemory(row.progress, Math.abs(this.decidedAt - row.startedAt) > gapMaxMs);
  }

  /** Makes one decision and writes it. Calls must not overlap. */
  async advance(stored: StoredRollout, config: StateView<LiveRow>): Promise<void> {
    if (stored.revision <= this.replaced) return;
    const { steps, fence } = this.context;
    // The view can lag behind the rollout's row, so only the store can confirm that a release has ended it.
    const isSuperseded =
      !looksIntact(stored.row, config) && (await steps.intactGray(stored.row)) === undefined;
    const now = this.context.clock.wall();
    const decision: Decision = isSuperseded
      ? { kind: 'abort', reason: { code: 'superseded' } }
      : this.decide(stored.row, now);
    const isSame =
      decision.kind === 'continue' &&
      JSON.stringify(decision.progress) === JSON.stringify(stored.row.progress);
    if (!isSame) {
      // A hold applies even if it cannot be written, which is likely during an outage.
      if (decision.kind === 'continue' && decision.memory.hold !== undefined) this.keep(decision.memory, now);
      if (!(await steps.apply(stored, decision, fence))) return;
      this.replaced = stored.revision;
    }
    if (decision.kind === 'continue') this.keep(decision.memory, now);
  }

  private keep(memory: DriverMemory, at: number): void {
    this.memory = memory;
    this.decidedAt = at;
  }

  private decide({ env, plan, progress }: RolloutRow, now: number): Decision {
    const { fleet } = this.context;
    const gapMs = now - this.decidedAt;
    const isContinuous = gapMs >= 0 && gapMs <= gapMaxMs;
    return decide(plan, progress, this.memory, {
      elapsedMs: isContinuous ? gapMs : 0,
      isLive: isContinuous && fleet.isLive,
      readers: this.readers.of(fleet.reports(env)),
      stopped: fleet.stopped,
    });
  }
}

function looksIntact(row: RolloutRow, { entries }: StateView<LiveRow>): boolean {
  const isSameCurrent = namespacesOf(row).every(
    (id, at) => String(entries.get(currentKey(id))?.modRevision ?? 0n) === row.documents[at]!.seenCurrent,
  );
  return isSameCurrent && grayKeysOf(row).every((key) => entries.has(key));
}
