import { Injectable, type OnModuleInit } from '@nestjs/common';
import { combineLatest, map, merge, type Observable } from 'rxjs';
import { type Term } from '../../platform/jobs/job.js';
import { Jobs } from '../../platform/jobs/jobs.js';
import { Readership } from '../../platform/store/readership.js';
import { type DriverTask, DriverView } from '../evidence/driver-view.js';
import { EvidenceSources } from '../evidence/evidence-sources.js';
import { CohortWrites, endedShards } from './cohort-writes.js';
import { DrivenRollout } from './driven-rollout.js';
import { RolloutRows } from './rollout-rows.js';
import { RolloutSteps } from './rollout-steps.js';

/** Reports within this time lead to one decision. */
const gatherMs = 25;

/** Advances all rollouts while this center is elected. A slow promotion does not delay another rollout's abort. */
@Injectable()
export class RolloutDriver implements OnModuleInit {
  constructor(
    private readonly jobs: Jobs,
    private readonly rollouts: RolloutRows,
    private readonly steps: RolloutSteps,
    private readonly readership: Readership,
    private readonly cohorts: CohortWrites,
    private readonly sources: EvidenceSources,
  ) {}

  onModuleInit(): void {
    const removals$ = this.removals$();
    this.jobs.add<DriverTask>({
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
  private removals$(): Observable<readonly DriverTask[]> {
    return combineLatest([this.sources.rows.views$('config'), this.rollouts.active$]).pipe(
      map(([config, active]) => {
        const sets = endedShards(config, active);
        return sets.length === 0 ? [] : [{ key: 'shards', run: () => this.cohorts.remove(sets) }];
      }),
    );
  }

  private decisions$(term: Term): Observable<readonly DriverTask[]> {
    const fleet = new DriverView(this.sources, term);
    const driven = new Map<string, DrivenRollout>();
    return fleet.follow$(this.rollouts.active$, gatherMs).pipe(
      map(([{ entries }, config]) => {
        for (const key of driven.keys()) if (!entries.has(key)) driven.delete(key);
        return [...entries.values()].flatMap(({ key, value: row, modRevision: revision }) => {
          if (row === undefined) return [];
          const rollout = driven.get(key) ?? new DrivenRollout(fleet, this.steps, this.readership, row);
          driven.set(key, rollout);
          return [{ key, run: () => rollout.advance({ row, revision }, config) }];
        });
      }),
    );
  }
}
