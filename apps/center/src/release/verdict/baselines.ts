import { defaultVerdictBakeMs } from '@conclave/center-api';
import { formatRef, requestsCapability } from '@conclave/config-model';
import { Injectable } from '@nestjs/common';
import { reportedDocuments } from '../../fleet/instance/reported-releases.js';
import { type Report } from '../../fleet/instance/taken-releases.js';
import { RecentEnds } from '../../fleet/verdict/recent-ends.js';
import { type StoredDocument, type VerdictRow } from '../../fleet/verdict/verdict-row.js';
import { CenterClock } from '../../platform/runtime/runtime.js';
import { nameOf } from '../rollout/cohort.js';
import { RequestProbes } from '../rollout/requests/request-probes.js';
import { acrossBuilds } from '../rollout/requests/sampling.js';
import { countedOf } from './process-log.js';

const endsMax = 100;

export type Baseline = Pick<VerdictRow, 'requests' | 'earlierDeaths' | 'taskBuilds' | 'silent'>;

/** Finds out how the readers are doing just before a release, which may restart or crash them. */
@Injectable()
export class Baselines {
  constructor(
    private readonly probes: RequestProbes,
    private readonly ends: RecentEnds,
    private readonly clock: CenterClock,
  ) {}

  async take(
    env: string,
    documents: readonly StoredDocument[],
    readers: readonly Report[],
  ): Promise<Baseline> {
    const isOwn = ({ id }: Report): boolean => documents.some(({ app }) => app === id.app);
    const counting = [...new Map(readers.map((report) => [nameOf(report.id), report])).values()]
      .filter(({ row }) => row.capabilities?.includes(requestsCapability) === true)
      .filter(({ row }) => row.starting !== true && row.stopping !== true)
      // The oldest processes have the longest past, and are no short tasks.
      .sort((a, b) => Number(isOwn(b)) - Number(isOwn(a)) || (a.row.startedAt ?? 0) - (b.row.startedAt ?? 0));
    const sampled = acrossBuilds(counting.map(countedOf));
    const pasts = await this.probes.pasts(env, sampled);
    const responded = new Set(pasts.map(nameOf));
    return {
      requests: { pasts },
      ...this.earlierEnds(env, documents, isOwn),
      silent: sampled.map(nameOf).filter((name) => !responded.has(name)),
    };
  }

  /** Only ends with the previous release count. Those with an even earlier one, such as one that was rolled back, do not. */
  private earlierEnds(
    env: string,
    documents: readonly StoredDocument[],
    isOwn: (report: Report) => boolean,
  ): Pick<Baseline, 'earlierDeaths' | 'taskBuilds'> {
    const now = this.clock.wall();
    const previous = new Map(documents.map((document) => [formatRef(document), document.previous]));
    const hadPrevious = ({ row }: Report): boolean => {
      const reported = reportedDocuments(row).filter(({ name }) => previous.has(name));
      return (
        reported.length > 0 &&
        reported.every(
          ({ name, running }) => running.gray === undefined && String(running.release) === previous.get(name),
        )
      );
    };
    const earlierDeaths = this.ends
      .deathsIn(env)
      .filter(hadPrevious)
      .sort((a, b) => Number(isOwn(b)) - Number(isOwn(a)) || b.at - a.at)
      .slice(0, endsMax)
      .map(({ id: { app, instance }, row, at }) => ({
        app,
        instance,
        ageMs: Math.floor(now - at),
        wasUp: row.starting !== true,
      }));
    const taskBuilds = this.ends
      .tasksIn(env)
      .filter((end) => now - end.at < defaultVerdictBakeMs && isOwn(end) && hadPrevious(end))
      .slice(-endsMax)
      .map(({ id, row }) => ({ app: id.app, build: row.build?.slice(0, 200) }));
    return { earlierDeaths, taskBuilds };
  }
}
