import { defaultVerdictBakeMs } from '@conclave/center-api';
import { formatRef, requestsCapability } from '@conclave/config-model';
import { Injectable } from '@nestjs/common';
import { reportedDocuments } from '../../fleet/instance/reported-releases.js';
import { type Report } from '../../fleet/instance/taken-releases.js';
import { failedNames } from '../../fleet/instance/troubles.js';
import { type End, RecentEnds } from '../../fleet/verdict/recent-ends.js';
import { type EarlierDeath, type StoredDocument, type VerdictRow } from '../../fleet/verdict/verdict-row.js';
import { CenterClock } from '../../platform/runtime/runtime.js';
import { buildOf, nameOf } from '../rollout/cohort.js';
import { RequestProbes } from '../rollout/requests/request-probes.js';
import { acrossBuilds } from '../rollout/requests/sampling.js';
import { taskPasts } from '../rollout/requests/task-pasts.js';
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
    const now = this.clock.wall();
    const hadPrevious = (end: End): boolean => ranPrevious(end, documents);
    const deaths = this.ends.deathsIn(env).filter(hadPrevious);
    const tasks = this.ends.tasksIn(env).filter((end) => isOwn(end) && hadPrevious(end));
    return {
      requests: { pasts: [...pasts, ...taskPasts(tasks)] },
      earlierDeaths: deaths
        .sort((a, b) => Number(isOwn(b)) - Number(isOwn(a)) || b.at - a.at)
        .slice(0, endsMax)
        .map((death) => earlierDeathOf(death, now)),
      taskBuilds: buildsOf(
        tasks.filter(({ at, row }) => now - at < defaultVerdictBakeMs && failedNames(row).length === 0),
      ),
      silent: sampled.map(nameOf).filter((name) => !responded.has(name)),
    };
  }
}

/** An end with an even earlier release, such as one that was rolled back, says nothing about the previous one. */
function ranPrevious({ row }: End, documents: readonly StoredDocument[]): boolean {
  const previous = new Map(documents.map((document) => [formatRef(document), document.previous]));
  const reported = reportedDocuments(row).filter(({ name }) => previous.has(name));
  return (
    reported.length > 0 &&
    reported.every(
      ({ name, running }) => running.gray === undefined && String(running.release) === previous.get(name),
    )
  );
}

function earlierDeathOf({ id: { app, instance }, row, at }: End, now: number): EarlierDeath {
  const { startedAt, starting, build } = row;
  return {
    app,
    instance,
    ageMs: Math.floor(now - at),
    wasUp: starting !== true,
    build: build?.slice(0, 200),
    startedAt,
  };
}

function buildsOf(ends: readonly End[]): Baseline['taskBuilds'] {
  const builds = ends.map(({ id, row }) => ({ app: id.app, build: row.build?.slice(0, 200) }));
  return [...new Map(builds.map((each) => [buildOf(each), each])).values()].slice(-endsMax);
}
