import { formatRef, rolloutOfRule } from '@conclave/config-model';
import { type ReaderReport } from '../../fleet/instance/instances.js';
import { reportedDocuments } from '../../fleet/instance/reported-releases.js';
import { type RolloutRow } from './rollout-row.js';

/** The instances that still run the change of an aborted rollout. */
export function remainingInstances(
  rollout: RolloutRow,
  reports: readonly ReaderReport[],
): readonly ReaderReport[] {
  return reports.filter(
    (report) =>
      report.shared.length > 0 &&
      report.row.crashed !== true &&
      (runsGrayRelease(rollout, report) || keepsStartupValues(rollout, report)),
  );
}

/** The report of a rejection names the rejected release, and separately the one that the instance runs. */
function runsGrayRelease({ id }: RolloutRow, { row }: ReaderReport): boolean {
  return [...row.namespaces.values()]
    .flatMap((reported) => (reported.state === 'rejected' ? (reported.running ?? []) : reported))
    .flatMap((running) => [running, ...(running.extends?.values() ?? [])])
    .some(({ gray }) => rolloutOfRule(gray) === id);
}

/** A process that has started with the change keeps its restart-only values, although it reports the current release. */
function keepsStartupValues({ documents, startedAt, end }: RolloutRow, { row }: ReaderReport): boolean {
  const processStart = row.startedAt ?? 0;
  if (processStart < startedAt || processStart > (end?.at ?? Infinity)) return false;
  return reportedDocuments(row).some(({ name, running }) => {
    const document = documents.find((each) => formatRef(each) === name);
    // After a later release, the instance may await a restart for that one.
    if (document === undefined || running.release >= BigInt(document.release)) return false;
    return running.awaitsRestart?.some((path) => document.paths.includes(path)) === true;
  });
}
