import { type MissingReader } from '@conclave/center-api';
import { formatRef, type NamespaceRef } from '@conclave/config-model';
import { type MissingReport } from './missing-report.js';
import { countedState, type InstanceScope } from './progress.js';
import { stateOfReport } from './report-states.js';
import { type InForceByName, type Report } from './taken-releases.js';

const listedMax = 100;

/** @param ended the last reports of the namespace's readers. One that the journal has not recorded yet has just ended. */
export function missingReaders(
  ref: NamespaceRef,
  inForce: InForceByName,
  ended: readonly (Report | MissingReport)[],
  { isNamed, now }: Pick<InstanceScope, 'isNamed'> & { readonly now: number },
): readonly MissingReader[] {
  const readers = ended.flatMap((report): MissingReader | [] => {
    const taken = stateOfReport(report, inForce).taken.get(formatRef(ref));
    if (taken === undefined || ['applied', 'unknown'].includes(countedState(taken))) return [];
    const { app, instance } = report.id;
    return {
      ...(app === ref.app ? { instance } : isNamed(app) && { app, instance }),
      ageMs: 'since' in report ? Math.max(0, now - report.since) : 0,
      hasReceived: taken.state !== 'pending' || taken.outcome !== undefined,
    };
  });
  return readers.sort((a, b) => a.ageMs - b.ageMs).slice(0, listedMax);
}
