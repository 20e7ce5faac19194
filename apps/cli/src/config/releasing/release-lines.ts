import { type ReleasedDocument, type ReleaseOutcome } from '@conclave/center-api';
import { refText } from '@conclave/config-model';
import { changedSettingLines, changeLines, counted, effectiveLines } from '../base/changes.js';

export function documentLine(env: string, document: ReleasedDocument, verb: string): string {
  return `${verb}  ${refText(document)} in '${env}' as release ${document.release}, for ${counted(document.instances, 'instance')}`;
}

export function documentLines(
  { env, documents, effective, reach }: ReleaseOutcome,
  verb: string,
  linesMax?: number,
): readonly string[] {
  const own = documents.flatMap((document) => [
    documentLine(env, document, verb),
    ...changeLines(document.changes, linesMax),
    ...changedSettingLines(document.settings),
  ]);
  return [...own, ...effectiveLines({ documents, effective, reach }, linesMax)];
}

export function rollbackLines(outcome: ReleaseOutcome, verb: string): readonly string[] {
  const { movedOn = [], skipped = [] } = outcome;
  return [
    ...documentLines(outcome, verb),
    ...movedOn.map((name) => `skipped  ${refText(name)}: it has a newer release, ${name.release}`),
    ...skipped.map(
      (name) => `skipped  ${refText(name)}: a first release cannot be rolled back; release corrected values`,
    ),
  ];
}
