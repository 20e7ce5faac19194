import { type StateView } from '@conclave/client';
import { Injectable, type OnModuleInit } from '@nestjs/common';
import { audit, combineLatest, map, type Observable, startWith, tap } from 'rxjs';
import { Instances } from '../../fleet/instance/instances.js';
import { type Term } from '../../platform/jobs/job.js';
import { Jobs } from '../../platform/jobs/jobs.js';
import { CenterClock, StoreClient } from '../../platform/runtime/runtime.js';
import { after, every } from '../../platform/runtime/timing.js';
import { type LiveRow, LiveRows } from '../../platform/store/live-rows.js';
import { Readership } from '../../platform/store/readership.js';
import { DrivenRollout } from './driven-rollout.js';
import { FleetWatch } from './fleet-watch.js';
import { type StoredRollout } from './rollout-row.js';
import { RolloutRows } from './rollout-rows.js';
import { RolloutSteps } from './rollout-steps.js';
import { SignsOfLife } from './signs-of-life.js';

const tickMs = 1_000;
/** Reports within this time lead to one decision. */
const gatherMs = 25;

interface Decide {
  readonly key: string;
  readonly rollout: DrivenRollout;
  readonly stored: StoredRollout;
  readonly config: StateView<LiveRow>;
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
    private readonly clock: CenterClock,
  ) {}

  onModuleInit(): void {
    this.jobs.add<Decide>({
      name: 'rollouts',
      electedWhile$: this.rollouts.active$.pipe(map(({ entries }) => entries.size > 0)),
      trigger: (term) => this.decisions$(term),
      keyOf: ({ key }) => key,
      run: ({ rollout, stored, config }) => rollout.advance(stored, config),
    });
  }

  /** Every rollout is due once a second, and after each change of the rollouts, the releases or the reports. */
  private decisions$(term: Term): Observable<readonly Decide[]> {
    const { clock, steps, instances, readership, signs } = this;
    const fleet = new FleetWatch(this.client, clock);
    const context = { fleet, steps, instances, readership, signs, clock, term };
    const driven = new Map<string, DrivenRollout>();
    return combineLatest([
      this.rollouts.active$,
      this.rows.views$('config'),
      this.rows.views$('instances').pipe(tap((view) => fleet.take(view))),
      every(clock, tickMs).pipe(
        startWith(undefined),
        tap(() => fleet.probe(term.signal)),
      ),
    ]).pipe(
      audit(() => after(clock, gatherMs)),
      map(([{ entries }, config]) => {
        for (const key of driven.keys()) if (!entries.has(key)) driven.delete(key);
        return [...entries.values()].flatMap(({ key, value: row, modRevision: revision }) => {
          if (row === undefined) return [];
          const rollout = driven.get(key) ?? new DrivenRollout(context, row);
          driven.set(key, rollout);
          return [{ key, rollout, stored: { row, revision }, config }];
        });
      }),
    );
  }
}
