import { judgeInstance, type MissingReader } from '@conclave/center-api';
import { formatRef, type NamespaceRef } from '@conclave/config-model';
import { type MissingReport } from './missing-report.js';
import { type InstanceScope } from './progress.js';
import { stateOfReport } from './report-states.js';
import { type InForceByName } from './taken-releases.js';

const listedMax = 100;

/** @param ended the last reports of the namespace's readers. */
export function missingReaders(
  ref: NamespaceRef,
  inForce: InForceByName,
  ended: readonly MissingReport[],
  { isNamed, now }: Pick<InstanceScope, 'isNamed'> & { readonly now: number },
): readonly MissingReader[] {
  const readers = ended.flatMap((report): MissingReader | [] => {
    const taken = stateOfReport(report, inForce).taken.get(formatRef(ref));
    const { crashed } = report.row;
    if (taken === undefined || taken.state === 'unknown') return [];
    const { state, cause } = judgeInstance(taken);
    if (!crashed && state !== 'failed' && state !== 'pending') return [];
    const { app, instance } = report.id;
    return {
      ...(app === ref.app ? { instance } : isNamed(app) && { app, instance }),
      ageMs: Math.max(0, Math.round(now - report.since)),
      hasReportedRelease: cause !== 'not-received',
      ...(crashed && { crashed }),
    };
  });
  return readers.sort((a, b) => a.ageMs - b.ageMs).slice(0, listedMax);
}
