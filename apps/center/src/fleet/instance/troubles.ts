import { type Instance } from '@conclave/center-api';
import { type InstanceRow } from '@conclave/config-model';
import { stateOfReport } from './report-states.js';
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

function isSettled({ state, outcome, awaitsRestart }: TakenRelease): boolean {
  const isOpen = outcome?.state === 'failed' || outcome?.state === 'in-progress';
  return state === 'applied' && !isOpen && awaitsRestart === undefined;
}

/** The namespaces with whose release an instance says that it has failed. A canary's failure is left to its rollout. */
export function failedNames({ namespaces, restart }: InstanceRow): readonly string[] {
  const names: string[] = [];
  for (const [asked, applied] of namespaces) {
    const hasFailedRestart = restart === 'failed' && applied.state === 'rejected';
    const documents = [[asked, applied] as const, ...(applied.extends ?? [])];
    if (documents.some(([, { gray }]) => gray !== undefined)) continue;
    for (const [name, { outcome }] of documents)
      if (hasFailedRestart || outcome?.state === 'failed') names.push(name);
  }
  return names;
}
