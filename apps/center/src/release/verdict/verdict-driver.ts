import { Injectable, type OnModuleInit } from '@nestjs/common';
import { map, type Observable } from 'rxjs';
import { phaseOf } from '../../fleet/verdict/verdict-row.js';
import { VerdictRows } from '../../fleet/verdict/verdict-rows.js';
import { type Term } from '../../platform/jobs/job.js';
import { Jobs } from '../../platform/jobs/jobs.js';
import { type DriverTask, DriverView } from '../evidence/driver-view.js';
import { EvidenceSources } from '../evidence/evidence-sources.js';
import { FollowUp } from './follow-up.js';
import { ObservedRelease } from './observed-release.js';
import { RestartWatch } from './restart-watch.js';
import { VerdictWrites } from './verdict-writes.js';

/** Reports within this time lead to one decision. */
const gatherMs = 100;
const phases = { pending: ObservedRelease, 'follow-up': FollowUp, restart: RestartWatch };

/** Concludes the verdicts of all releases, while this center is elected. */
@Injectable()
export class VerdictDriver implements OnModuleInit {
  constructor(
    private readonly jobs: Jobs,
    private readonly verdicts: VerdictRows,
    private readonly sources: EvidenceSources,
    private readonly writes: VerdictWrites,
  ) {}

  onModuleInit(): void {
    this.jobs.add<DriverTask>({
      name: 'verdicts',
      electedWhile$: this.verdicts.open$.pipe(
        map(({ entries }) => [...entries.values()].some(({ value }) => value !== undefined)),
      ),
      trigger: (term) => this.decisions$(term),
      keyOf: ({ key }) => key,
      run: ({ run }) => run(),
    });
  }

  private decisions$(term: Term): Observable<readonly DriverTask[]> {
    const fleet = new DriverView(this.sources, term);
    const observed = new Map<string, ObservedRelease | FollowUp | RestartWatch>();
    return fleet.follow$(this.verdicts.open$, gatherMs).pipe(
      map(([{ entries }]) => {
        for (const [key, release] of observed) {
          const row = entries.get(key)?.value;
          if (row !== undefined && release.phase === phaseOf(row)) continue;
          observed.delete(key);
          release.close();
        }
        return [...entries.values()].flatMap(({ key, value: row, modRevision }) => {
          if (row === undefined) return [];
          const release = observed.get(key) ?? new phases[phaseOf(row)](fleet, this.writes, row);
          observed.set(key, release);
          const createRevision = BigInt(row.revision ?? modRevision);
          return { key, run: () => release.advance({ row, createRevision, modRevision }) };
        });
      }),
    );
  }
}
