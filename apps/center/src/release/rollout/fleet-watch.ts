import { type StateView } from '@conclave/client';
import { combineLatest, type Observable, startWith, tap } from 'rxjs';
import { type Report } from '../../fleet/instance/taken-releases.js';
import { type CenterClock, type StoreClient } from '../../platform/runtime/runtime.js';
import { every } from '../../platform/runtime/timing.js';
import { type LiveRow, type LiveRows, ofKind } from '../../platform/store/live-rows.js';
import { processOf } from './cohort.js';
import { activeRoot } from './rollout-row.js';

/** A longer gap between decisions means that the process was suspended or the clock has jumped. */
export const gapMaxMs = 5_000;
const tickMs = 1_000;
/** A slower probe counts as an outage. The SDK waits longer than this and one tick to report `stopping`. */
const probeLimitMs = 1_500;
/** Longer than an absence and a hold together. */
export const stopMemoryMs = 120_000;

/** A driver's view of the instances, and whether it can trust that view. */
export class FleetWatch {
  /** The time of each `stopping` report, by process. The report itself is deleted a moment later. */
  readonly stopped = new Map<string, number>();
  /** The time of each reported death, which can follow a stop. */
  readonly crashed = new Map<string, number>();
  private view: StateView<LiveRow> | undefined;
  private probedAt: number | undefined;
  private hasProbeFailed = false;

  constructor(
    private readonly client: Pick<StoreClient, 'kv'>,
    private readonly clock: CenterClock,
  ) {}

  get isLive(): boolean {
    const isOverdue = this.probedAt !== undefined && this.clock.wall() - this.probedAt > probeLimitMs;
    return this.view?.freshness.kind === 'live' && !isOverdue && !this.hasProbeFailed;
  }

  reports(env: string): readonly Report[] {
    const rows = ofKind(
      [...(this.view?.entries.values() ?? [])].map(({ value }) => value),
      'instance',
    );
    return rows.filter(({ key }) => key.id.env === env).map(({ key, row }) => ({ id: key.id, row }));
  }

  /** Keeps this up to date while it is subscribed. Emits once a second, and after each change of the reports. */
  follow$(rows: LiveRows, signal: AbortSignal): Observable<unknown> {
    return combineLatest([
      rows.views$('instances').pipe(tap((view) => this.take(view))),
      every(this.clock, tickMs).pipe(
        startWith(undefined),
        tap(() => this.probe(signal)),
      ),
    ]);
  }

  private take(view: StateView<LiveRow>): void {
    this.view = view;
    const changed = [...view.changed].flatMap((key) => view.entries.get(key)?.value ?? []);
    for (const { key, row } of ofKind(changed, 'instance')) {
      const process = processOf({ ...key.id, startedAt: row.startedAt });
      const now = this.clock.wall();
      if (row.crashed === true) {
        this.stopped.delete(process);
        this.crashed.set(process, now);
      } else if (row.stopping === true) this.stopped.set(process, now);
    }
  }

  /** Sends a linearizable read, because a watch stays silent for a while after the store has lost its quorum. */
  private probe(signal: AbortSignal): void {
    const now = this.clock.wall();
    for (const ends of [this.stopped, this.crashed])
      for (const [process, at] of ends) if (now - at > stopMemoryMs) ends.delete(process);
    if (this.probedAt !== undefined) return;
    this.probedAt = now;
    const settled = (hasFailed: boolean): void => {
      // A late response stays visible until the next probe, so that no decision misses it.
      this.hasProbeFailed = hasFailed || this.clock.wall() - now > probeLimitMs;
      this.probedAt = undefined;
    };
    this.client.kv.get(activeRoot, { signal }).then(
      () => settled(false),
      () => settled(true),
    );
  }
}
