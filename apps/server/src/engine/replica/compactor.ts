import { type StateMachine } from '../apply/state-machine.js';
import { type Backend } from '../backend/backend.js';
import { type MvccStore } from '../mvcc/mvcc-store.js';
import { type Clock } from '../platform/clock.js';
import { doublingBuckets, type Histogram, type Meter } from '../platform/meter.js';

/**
 * The number of log rows in one slice. At 0.3 to 0.4 µs per row this takes far less than the 5 ms by which a
 * request may be delayed.
 */
const defaultRowsPerSlice = 2_000;

/**
 * Does the work of compactions, slice by slice between turns, so that no request waits for all of it. The
 * progress is in the store, so the work continues after a restart.
 */
export class Compactor {
  /**
   * When the last work began, by the wall clock in seconds. 0 when there was none since the start of the
   * process.
   */
  lastAtSeconds = 0;
  private scheduled = false;
  private stopped = false;
  private waiting: ((damage?: Error) => void)[] = [];
  /** When the present work began. Undefined while there is none. */
  private began: number | undefined;
  private readonly pauses: Histogram;
  private readonly totals: Histogram;

  constructor(
    private readonly store: MvccStore,
    private readonly machine: StateMachine,
    private readonly backend: Backend,
    private readonly clock: Clock,
    meter: Meter,
    private readonly rowsPerSlice = defaultRowsPerSlice,
  ) {
    this.pauses = meter.histogram(
      'etcd_debugging_mvcc_db_compaction_pause_duration_milliseconds',
      'Bucketed histogram of db compaction pause duration.',
      doublingBuckets(1, 13),
    );
    this.totals = meter.histogram(
      'etcd_debugging_mvcc_db_compaction_total_duration_milliseconds',
      'Bucketed histogram of db compaction total duration.',
      doublingBuckets(100, 14),
    );
  }

  /**
   * Starts or continues the work if there is any. Must be called after a compaction was applied, and at the
   * start.
   */
  wake(): void {
    if (this.scheduled || this.stopped || !this.store.compactionPending) return;
    this.scheduled = true;
    this.clock.defer(() => {
      this.scheduled = false;
      if (this.stopped) return;
      const from = this.clock.now();
      if (this.began === undefined) this.lastAtSeconds = Math.floor(this.clock.wall() / 1_000);
      this.began ??= from;
      try {
        this.machine.compactSlice(this.rowsPerSlice);
      } catch (error) {
        // The work waits for a repair, or for a compaction past a write that has replaced the damaged row.
        const damage = this.store.view.damage.report(error);
        for (const callback of this.waiting.splice(0)) callback(damage);
        return;
      }
      this.pauses.observe(this.clock.now() - from);
      if (this.store.compactionPending) this.wake();
      else this.finished();
    });
  }

  /** Calls back when the compacted history is removed, durably, or with the damage that has stopped the work. */
  whenDone(callback: (damage?: Error) => void): void {
    this.waiting.push(callback);
    if (this.store.compactionPending) this.wake();
    else this.finished();
  }

  stop(): void {
    this.stopped = true;
  }

  private finished(): void {
    if (this.began !== undefined) this.totals.observe(this.clock.now() - this.began);
    this.began = undefined;
    const waiting = this.waiting;
    this.waiting = [];
    if (waiting.length === 0) return;
    void this.backend.flush().then(() => {
      for (const callback of waiting) callback();
    });
  }
}
