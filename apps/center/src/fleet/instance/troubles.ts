import { hasFailedInUse, hasPassed, type Instance, judgeInstance } from '@conclave/center-api';
import { type InstanceRow } from '@conclave/config-model';
import { stateOfReport } from './report-states.js';
import { judgeAsReported, reportedDocuments } from './reported-releases.js';
import { type InForceByName, type Report, type TakenRelease } from './taken-releases.js';

/** Where to look for problems. A caller who can view less finds fewer of them, and never others. */
export interface Troubles {
  /** The running instances that are not up to date, or have failed as a leader. */
  readonly reports: readonly Report[];
  /** As `app/namespace`: those whose progress can have a pending or rejected instance, or one that awaits a restart. */
  readonly namespaces: ReadonlySet<string>;
}

export function troublesOf(all: readonly Report[], inForce: InForceByName): Troubles {
  const reports: Report[] = [];
  const namespaces = new Set<string>();
  for (const report of all) {
    const { instance, taken } = stateOfReport(report, inForce);
    if (hasProblem(instance)) reports.push(report);
    for (const [name, release] of taken) if (!isSettled(release)) namespaces.add(name);
  }
  return { reports, namespaces };
}

export function hasProblem({ state, failedElections }: Instance): boolean {
  return state !== 'up-to-date' || failedElections !== undefined;
}

function isSettled(release: TakenRelease): boolean {
  return hasPassed(judgeInstance(release)) && release.awaitsRestart === undefined;
}

/** The namespaces with whose release an instance says that it has failed. A canary's failure is left to its rollout. */
export function failedNames(row: InstanceRow): readonly string[] {
  const documents = reportedDocuments(row);
  return documents
    .filter((document) => hasFailedInUse(judgeAsReported(row, document)))
    .filter(({ asked }) => !documents.some((each) => each.asked === asked && each.running.gray !== undefined))
    .map(({ name }) => name);
}
