import { Injectable, type OnModuleInit } from '@nestjs/common';
import { audit, combineLatest, map, type Observable } from 'rxjs';
import { Instances } from '../../fleet/instance/instances.js';
import { VerdictRows } from '../../fleet/verdict/verdict-rows.js';
import { type Term } from '../../platform/jobs/job.js';
import { Jobs } from '../../platform/jobs/jobs.js';
import { CenterClock, StoreClient } from '../../platform/runtime/runtime.js';
import { after } from '../../platform/runtime/timing.js';
import { LiveRows } from '../../platform/store/live-rows.js';
import { FleetWatch } from '../rollout/fleet-watch.js';
import { RequestProbes } from '../rollout/requests/request-probes.js';
import { SignsOfLife } from '../rollout/signs-of-life.js';
import { FollowUp } from './follow-up.js';
import { ObservedRelease } from './observed-release.js';
import { VerdictWrites } from './verdict-writes.js';

/** Reports within this time lead to one decision. */
const gatherMs = 100;

interface Task {
  readonly key: string;
  readonly run: () => Promise<number | void>;
}

/** Concludes all releases that have a policy, while this center is elected. */
@Injectable()
export class VerdictDriver implements OnModuleInit {
  constructor(
    private readonly client: StoreClient,
    private readonly jobs: Jobs,
    private readonly verdicts: VerdictRows,
    private readonly rows: LiveRows,
    private readonly instances: Instances,
    private readonly writes: VerdictWrites,
    private readonly signs: SignsOfLife,
    private readonly probes: RequestProbes,
    private readonly clock: CenterClock,
  ) {}

  onModuleInit(): void {
    this.jobs.add<Task>({
      name: 'verdicts',
      electedWhile$: this.verdicts.open$.pipe(
        map(({ entries }) => [...entries.values()].some(({ value }) => value !== undefined)),
      ),
      trigger: (term) => this.decisions$(term),
      keyOf: ({ key }) => key,
      run: ({ run }) => run(),
    });
  }

  private decisions$(term: Term): Observable<readonly Task[]> {
    const { client, rows, instances, writes, signs, probes, clock } = this;
    const fleet = new FleetWatch(client, clock);
    const context = { client, fleet, rows, instances, writes, signs, probes, clock, term };
    const observed = new Map<string, ObservedRelease | FollowUp>();
    return combineLatest([this.verdicts.open$, rows.views$('config'), fleet.follow$(rows, term.signal)]).pipe(
      audit(() => after(clock, gatherMs)),
      map(([{ entries }]) => {
        for (const [key, release] of observed) {
          const state = entries.get(key)?.value?.state;
          if (state !== undefined && release.isPending === (state === 'pending')) continue;
          observed.delete(key);
          release.close();
        }
        return [...entries.values()].flatMap(({ key, value: row, modRevision }) => {
          if (row === undefined) return [];
          const release =
            observed.get(key) ??
            (row.state === 'pending' ? new ObservedRelease(context, row) : new FollowUp(context, row));
          observed.set(key, release);
          const createRevision = BigInt(row.revision ?? modRevision);
          return { key, run: () => release.advance({ row, createRevision, modRevision }) };
        });
      }),
    );
  }
}
