import { type ReleaseOutcome } from '@conclave/center-api';
import { refText } from '@conclave/config-model';
import { abortedText } from '../base/changes.js';

export function withheldLines({ withheld = [] }: ReleaseOutcome): readonly string[] {
  if (withheld.length === 0) return [];
  return [
    ...withheld.map((each) => `withheld  ${refText(each)}: ${abortedText(each)}`),
    'withheld changes stay in the draft; to release them, set them again, start another rollout, or add --include-aborted',
  ];
}

/** True when a dry run shows that the release would exit with 5. */
export function isBlocked({ preflight, documents, withheld = [] }: ReleaseOutcome): boolean {
  return preflight?.isBlocked === true || (documents.length === 0 && withheld.length > 0);
}
