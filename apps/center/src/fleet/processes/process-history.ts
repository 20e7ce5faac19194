import { type StateView } from '@conclave/client';
import { Injectable } from '@nestjs/common';
import { concat, defer, type Observable, Subject, tap } from 'rxjs';
import { CenterClock } from '../../platform/runtime/runtime.js';
import { type LiveRow, LiveRows, ofKind } from '../../platform/store/live-rows.js';
import { type Identity } from './identity.js';
import { type Process } from './lifecycle.js';
import { ProcessLog, type Transition } from './process-log.js';
import { recentCrashes, recentTasks, taskRuns } from './recent-processes.js';
import { timeouts } from './timeouts.js';

/** The processes that run, and those that this center has seen end lately. Its times are those of the wall clock. */
@Injectable()
export class ProcessHistory {
  private readonly transitions = new Subject<Transition>();
  readonly log = new ProcessLog((transition) => this.transitions.next(transition));
  /** Begins with the processes that have a report, as adopted ones. */
  readonly transitions$: Observable<Transition> = concat(
    defer(() =>
      this.log.all.flatMap((process) => (process.removal ? [] : { after: { ...process, isAdopted: true } })),
    ),
    this.transitions,
  );
  /** The reports. The history includes each view that it emits, also while the job `watches` waits for a retry. */
  readonly views$: Observable<StateView<LiveRow>>;
  private entries: StateView<LiveRow>['entries'] | undefined;
  /** The processes that have ended as canaries. */
  private readonly canaries = new WeakSet<Identity>();
  private sweptAt = 0;

  constructor(
    rows: LiveRows,
    private readonly clock: CenterClock,
  ) {
    this.views$ = rows.views$('instances').pipe(tap((view) => this.take(view)));
    rows.changes$('instances').subscribe((view) => this.take(view));
  }

  crashesIn(env: string): readonly Process[] {
    return recentCrashes(this.allIn(env), this.clock.wall());
  }

  tasksIn(env: string): readonly Process[] {
    return recentTasks(this.allIn(env), this.clock.wall());
  }

  /** The tasks that have finished without a rollout's change. They show which builds run tasks, and for how long. */
  taskRunsIn(env: string): readonly Process[] {
    return taskRuns(this.allIn(env), this.clock.wall()).filter(
      ({ identity }) => !this.canaries.has(identity),
    );
  }

  /** A change can end a canary before any of its reports shows that change. */
  noteCanary({ identity }: Process): void {
    this.canaries.add(identity);
  }

  allIn(env: string): readonly Process[] {
    return this.log.all.filter(({ last }) => last.id.env === env);
  }

  private take({ entries, changed, cause }: StateView<LiveRow>): void {
    if (entries === this.entries) return;
    this.entries = entries;
    const wall = this.clock.wall();
    const now = { at: wall, wall };
    // Only a change continues the previous view. Before any other view, stops may have been missed.
    const hasGap = cause !== 'change';
    for (const key of hasGap ? new Set([...this.log.keys, ...changed]) : changed) {
      const [live] = ofKind([entries.get(key)?.value ?? []].flat(), 'instance');
      if (live === undefined) this.log.delete(key, now, hasGap ? 'unseen' : 'deleted');
      else this.log.put(key, { id: live.key.id, row: live.row }, now, hasGap ? 'adopted' : 'reported');
    }
    if (Math.abs(wall - this.sweptAt) > timeouts.endMemoryMs) this.sweep(wall);
  }

  /** An older end stays only while a query returns it. */
  private sweep(now: number): void {
    this.sweptAt = now;
    const kept = [recentCrashes, recentTasks, taskRuns].flatMap((query) => query(this.log.all, now));
    this.log.forget(now - timeouts.endMemoryMs, new Set(kept));
  }
}
