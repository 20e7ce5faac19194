import { Injectable, type OnModuleInit } from '@nestjs/common';
import { audit, combineLatest, map, merge, type Observable } from 'rxjs';
import { Instances } from '../../fleet/instance/instances.js';
import { RecentEnds } from '../../fleet/verdict/recent-ends.js';
import { type Term } from '../../platform/jobs/job.js';
import { Jobs } from '../../platform/jobs/jobs.js';
import { CenterClock, StoreClient } from '../../platform/runtime/runtime.js';
import { after } from '../../platform/runtime/timing.js';
import { LiveRows } from '../../platform/store/live-rows.js';
import { Readership } from '../../platform/store/readership.js';
import { CohortWrites, endedShards } from './cohort-writes.js';
import { DrivenRollout } from './driven-rollout.js';
import { FinishedProcesses } from './finished-processes.js';
import { FleetWatch } from './fleet-watch.js';
import { RequestProbes } from './requests/request-probes.js';
import { RolloutRows } from './rollout-rows.js';
import { RolloutSteps } from './rollout-steps.js';
import { SignsOfLife } from './signs-of-life.js';

/** Reports within this time lead to one decision. */
const gatherMs = 25;

interface Task {
  readonly key: string;
  readonly run: () => Promise<void>;
}

/** Advances all rollouts while this center is elected. A slow promotion does not delay another rollout's abort. */
@Injectable()
export class RolloutDriver implements OnModuleInit {
  constructor(
    private readonly client: StoreClient,
    private readonly jobs: Jobs,
    private readonly rollouts: RolloutRows,
    private readonly rows: LiveRows,
    private readonly steps: RolloutSteps,
    private readonly instances: Instances,
    private readonly readership: Readership,
    private readonly signs: SignsOfLife,
    private readonly probes: RequestProbes,
    private readonly clock: CenterClock,
    private readonly cohorts: CohortWrites,
    private readonly ends: RecentEnds,
    private readonly finished: FinishedProcesses,
  ) {}

  onModuleInit(): void {
    // Also between terms, so that a rollout knows the tasks from its start.
    this.rows.changes$('instances').subscribe((view) => this.finished.update(view, this.clock.wall()));
    const removals$ = this.removals$();
    this.jobs.add<Task>({
      name: 'rollouts',
      electedWhile$: combineLatest([this.rollouts.active$, removals$]).pipe(
        map(([{ entries }, removals]) => entries.size + removals.length > 0),
      ),
      trigger: (term) => merge(this.decisions$(term), removals$),
      keyOf: ({ key }) => key,
      run: ({ run }) => run(),
    });
  }

  /** At most one task, which deletes the shards of ended rollouts. */
  private removals$(): Observable<readonly Task[]> {
    return combineLatest([this.rows.views$('config'), this.rollouts.active$]).pipe(
      map(([config, active]) => {
        const sets = endedShards(config, active);
        return sets.length === 0 ? [] : [{ key: 'shards', run: () => this.cohorts.remove(sets) }];
      }),
    );
  }

  /** Every rollout is due once a second, and after each change of the rollouts, the releases or the reports. */
  private decisions$(term: Term): Observable<readonly Task[]> {
    const { clock, finished, ends, steps, instances, readership, signs, probes } = this;
    const fleet = new FleetWatch(this.client, clock);
    const context = { fleet, finished, ends, steps, instances, readership, signs, probes, clock, term };
    const driven = new Map<string, DrivenRollout>();
    return combineLatest([
      this.rollouts.active$,
      this.rows.views$('config'),
      fleet.follow$(this.rows, term.signal),
    ]).pipe(
      audit(() => after(clock, gatherMs)),
      map(([{ entries }, config]) => {
        for (const key of driven.keys()) if (!entries.has(key)) driven.delete(key);
        return [...entries.values()].flatMap(({ key, value: row, modRevision: revision }) => {
          if (row === undefined) return [];
          const rollout = driven.get(key) ?? new DrivenRollout(context, row);
          driven.set(key, rollout);
          return [{ key, run: () => rollout.advance({ row, revision }, config) }];
        });
      }),
    );
  }
}
