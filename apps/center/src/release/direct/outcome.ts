import { type ReleasedDocument, type ReleaseOutcome } from '@conclave/center-api';
import { formatRef } from '@conclave/config-model';
import { type Released } from '../../pipeline/publishing/release-request.js';

/** Describes the effect of a release, with its new numbers. */
export function outcomeOf(
  env: string,
  shown: readonly ReleasedDocument[],
  { revision, numbers }: Released,
): ReleaseOutcome {
  const documents = shown.map((document) => ({
    ...document,
    release: (numbers.get(formatRef(document)) ?? 0n).toString(),
  }));
  return { env, revision: revision.toString(), documents };
}
