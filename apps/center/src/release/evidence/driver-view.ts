import { type StateView } from '@conclave/client';
import { audit, combineLatest, type Observable, startWith, tap } from 'rxjs';
import { type Report } from '../../fleet/instance/taken-releases.js';
import { type Process, type ProcessState, reportedState } from '../../fleet/processes/lifecycle.js';
import { type Term } from '../../platform/jobs/job.js';
import { after, every } from '../../platform/runtime/timing.js';
import { instanceRoot, type LiveRow, ofKind } from '../../platform/store/live-rows.js';
import { type EvidenceSources } from './evidence-sources.js';

/** A longer gap between decisions means that the process was suspended or the clock has jumped. */
export const gapMaxMs = 5_000;
const tickMs = 1_000;
/** A slower probe counts as an outage. The SDK waits longer than this and one tick to report `stopping`. */
const probeLimitMs = 1_500;

export interface DriverTask {
  readonly key: string;
  readonly run: () => Promise<number | void>;
}

/** A driver's view of the instances during one term, and whether it can trust that view. */
export class DriverView {
  private view: StateView<LiveRow> | undefined;
  private probedAt: number | undefined;
  private hasProbeFailed = false;
  /** The processes whose reports had gone before the term. A driver judges only what it has observed. */
  private readonly earlier: WeakSet<Process>;

  constructor(
    readonly sources: EvidenceSources,
    readonly term: Term,
  ) {
    this.earlier = new WeakSet(sources.history.log.all.filter(({ removal }) => removal !== undefined));
  }

  get isLive(): boolean {
    const isOverdue = this.probedAt !== undefined && this.sources.clock.wall() - this.probedAt > probeLimitMs;
    return this.view?.freshness.kind === 'live' && !isOverdue && !this.hasProbeFailed;
  }

  reports(env: string): readonly Report[] {
    const values = Array.from(this.view?.entries.values() ?? [], ({ value }) => value);
    const rows = ofKind(values, 'instance');
    return rows.filter(({ key }) => key.id.env === env).map(({ key, row }) => ({ id: key.id, row }));
  }

  /** What a process has last reported during the term. */
  announcedBy(env: string, process: string): ProcessState | undefined {
    const found = this.sources.history.log.find(env, process);
    return found === undefined || this.earlier.has(found) ? undefined : reportedState(found.last.row);
  }

  /**
   * Keeps this up to date while it is subscribed. Emits the driver's rows and the releases when decisions are due: once a
   * second, and `gatherMs` after a change of those or of the reports.
   */
  follow$<Rows>(
    own$: Observable<Rows>,
    gatherMs: number,
  ): Observable<[Rows, StateView<LiveRow>, ...unknown[]]> {
    const { rows, history, clock } = this.sources;
    const reports$ = history.views$.pipe(tap((view) => (this.view = view)));
    const ticks$ = every(clock, tickMs).pipe(
      startWith(undefined),
      tap(() => this.probe()),
    );
    return combineLatest([own$, rows.views$('config'), reports$, ticks$]).pipe(
      audit(() => after(clock, gatherMs)),
    );
  }

  /** Sends a linearizable read, because a watch stays silent for a while after the store has lost its quorum. */
  private probe(): void {
    const now = this.sources.clock.wall();
    if (this.probedAt !== undefined) return;
    this.probedAt = now;
    const settled = (hasFailed: boolean): void => {
      // A late response stays visible until the next probe, so that no decision misses it.
      this.hasProbeFailed = hasFailed || this.sources.clock.wall() - now > probeLimitMs;
      this.probedAt = undefined;
    };
    this.sources.client.kv.get(instanceRoot, { signal: this.term.signal }).then(
      () => settled(false),
      () => settled(true),
    );
  }
}
