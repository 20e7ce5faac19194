import { defaultVerdictBakeMs } from '@conclave/center-api';
import { formatRef, requestsCapability } from '@conclave/config-model';
import { Injectable } from '@nestjs/common';
import { reportedDocuments } from '../../fleet/instance/reported-releases.js';
import { type Report } from '../../fleet/instance/taken-releases.js';
import { failedNames } from '../../fleet/instance/troubles.js';
import { buildOf, identityOf, nameOf } from '../../fleet/processes/identity.js';
import { type Process } from '../../fleet/processes/lifecycle.js';
import { type EarlierDeath, type StoredDocument, type VerdictRow } from '../../fleet/verdict/verdict-row.js';
import { Changes } from '../../pipeline/changes/changes.js';
import { type Proposal } from '../../pipeline/publishing/candidate.js';
import { Principal } from '../../platform/access/principal.js';
import { EvidenceSources } from '../evidence/evidence-sources.js';
import { acrossBuilds, countedOf } from '../evidence/sampling.js';
import { taskPasts } from '../evidence/task-pasts.js';
import { changedCalls, configuredCalls } from './changed-calls.js';

const endsMax = 100;

export type Baseline = Pick<VerdictRow, 'requests' | 'earlierDeaths' | 'taskBuilds' | 'silent'>;

/** Finds out how the readers are doing just before a release, which may restart or crash them. */
@Injectable()
export class Baselines {
  constructor(
    private readonly sources: EvidenceSources,
    private readonly changes: Changes,
  ) {}

  async take(
    { env, documents: proposed }: Proposal,
    documents: readonly StoredDocument[],
    readers: readonly Report[],
  ): Promise<Baseline> {
    const { probes, history, clock } = this.sources;
    const isOwn = ({ id }: Report): boolean => documents.some(({ app }) => app === id.app);
    const counting = [...new Map(readers.map((report) => [nameOf(report.id), report])).values()]
      .filter(({ row }) => row.capabilities?.includes(requestsCapability) === true)
      .filter(({ row }) => row.starting !== true && row.stopping !== true)
      // The oldest processes have the longest past, and are no short tasks.
      .sort((a, b) => Number(isOwn(b)) - Number(isOwn(a)) || (a.row.startedAt ?? 0) - (b.row.startedAt ?? 0));
    const sampled = acrossBuilds(counting.map(countedOf));
    const pasts = await probes.pasts(env, sampled);
    const responded = new Set(pasts.map(nameOf));
    const now = clock.wall();
    const hadPrevious = ({ last }: Process): boolean => ranPrevious(last, documents);
    const crashes = history.crashesIn(env).filter(hadPrevious);
    const tasks = history.tasksIn(env).filter((end) => isOwn(end.last) && hadPrevious(end));
    const allPasts = [...pasts, ...taskPasts(tasks)];
    const calls = configuredCalls(allPasts);
    const effective =
      calls.length === 0 ? [] : await this.changes.ofProposal(Principal.anybody, env, proposed);
    return {
      requests: { pasts: allPasts, changedCalls: changedCalls(calls, effective) },
      earlierDeaths: crashes
        .sort((a, b) => Number(isOwn(b.last)) - Number(isOwn(a.last)) || b.since - a.since)
        .slice(0, endsMax)
        .map((crash) => earlierDeathOf(crash, now)),
      taskBuilds: buildsOf(
        tasks.filter(
          ({ since, last }) => now - since < defaultVerdictBakeMs && failedNames(last.row).length === 0,
        ),
      ),
      silent: sampled.map(nameOf).filter((name) => !responded.has(name)),
    };
  }
}

/** An end with an even earlier release, such as one that was rolled back, says nothing about the previous one. */
function ranPrevious({ row }: Report, documents: readonly StoredDocument[]): boolean {
  const previous = new Map(documents.map((document) => [formatRef(document), document.previous]));
  const reported = reportedDocuments(row).filter(({ name }) => previous.has(name));
  return (
    reported.length > 0 &&
    reported.every(
      ({ name, running }) => running.gray === undefined && String(running.release) === previous.get(name),
    )
  );
}

function earlierDeathOf({ last, since }: Process, now: number): EarlierDeath {
  const { starting, build } = last.row;
  const ageMs = Math.floor(now - since);
  return { ...identityOf(last), build: build?.slice(0, 200), ageMs, wasUp: starting !== true };
}

function buildsOf(ends: readonly Process[]): Baseline['taskBuilds'] {
  const builds = ends.map(({ last: { id, row } }) => ({ app: id.app, build: row.build?.slice(0, 200) }));
  return [...new Map(builds.map((each) => [buildOf(each), each])).values()].slice(-endsMax);
}
