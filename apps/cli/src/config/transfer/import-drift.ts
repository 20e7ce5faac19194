import { type Comparison, type PlannedDocument } from '@conclave/center-api/archive';
import { refText } from '@conclave/config-model';
import { exitCodes } from '../../exit-codes.js';
import { counted, pathName } from '../base/changes.js';

export const releaseStates: Readonly<Record<Comparison['state'], string>> = {
  same: 'matches',
  differs: 'differs',
  none: 'not released',
  unknown: 'unknown',
};

const namedPathsMax = 20;

/** Names what differs from the current release, and what could not be compared. */
export function driftNotices(document: PlannedDocument): readonly string[] {
  const { paths = [], settings = [], uncompared = [] } = document.release ?? {};
  const differences = [...settings.map((setting) => `the setting '${setting}'`), ...paths.map(pathName)];
  return [
    ...(differences.length === 0 ? [] : [`differs from the current release in ${listed(differences)}`]),
    ...(uncompared.length === 0
      ? []
      : [
          `cannot compare the secrets ${listed(uncompared.map(pathName))} with the current release; that needs the role ` +
            `config:revealer:${document.env}/${refText(document)}, and values that the config center can decrypt`,
        ]),
  ];
}

/** The parts of the summary line. */
export function driftCounts(documents: readonly PlannedDocument[]): readonly string[] {
  const [drifted, unknown] = [countOf(documents, 'differs', 'none'), countOf(documents, 'unknown')];
  return [
    ...(drifted > 0 ? [`drift in ${counted(drifted, 'document')}`] : []),
    ...(unknown > 0 ? [`${unknown} not fully compared`] : []),
  ];
}

/** A comparison that is incomplete fails, because it cannot rule out drift. */
export function exitCodeOfDrift(documents: readonly PlannedDocument[]): number {
  if (countOf(documents, 'differs', 'none') > 0) return exitCodes.drift;
  return countOf(documents, 'same') === documents.length ? exitCodes.done : exitCodes.failed;
}

function countOf(documents: readonly PlannedDocument[], ...states: readonly Comparison['state'][]): number {
  return documents.filter(({ release }) => release !== undefined && states.includes(release.state)).length;
}

function listed(names: readonly string[]): string {
  const rest = names.length - namedPathsMax;
  return names.slice(0, namedPathsMax).join(', ') + (rest > 0 ? ` and ${rest} more` : '');
}
