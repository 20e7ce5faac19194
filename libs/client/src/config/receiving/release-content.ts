import {
  decodeRelease,
  type NamespaceId,
  type DocumentWarning,
  type ParsedDocument,
  releaseKey,
} from '@conclave/config-model';
import { createHash } from 'node:crypto';
import { type Steps } from '../../base/sliced-work.js';
import { type Kv } from '../../kv/kv.js';
import { LastParse } from './last-parse.js';
import { type ReleaseChoice, type StoredRow, textOf } from './release-choice.js';

/** A release with its parsed document. */
export interface LoadedRelease extends ReleaseChoice {
  readonly text: string;
  readonly document: ParsedDocument;
  /** The parts of the document that would be refused today, and were corrected. */
  readonly warnings: readonly DocumentWarning[];
  /** The row of the release, when the row that selected it does not contain the document. */
  readonly contentRow: StoredRow | undefined;
}

/** The release cannot be applied, and retrying would not help. */
export class UnusableReleaseError extends Error {
  override readonly name = 'UnusableReleaseError';
}

/**
 * Parses the document of a release.
 *
 * @param contentRow the row of the release, when its head does not contain the document.
 * @throws UnusableReleaseError when the content does not match the released hash; ConfigModelError when it
 * cannot be parsed.
 */
export function* loadRelease(
  choice: ReleaseChoice,
  contentRow: StoredRow | undefined,
  parser: LastParse = new LastParse(),
): Steps<LoadedRelease> {
  const { head, gray, isTrial, modRevision } = choice;
  const text =
    head.content ?? (contentRow === undefined ? undefined : decodeRelease(textOf(contentRow.value)).content);
  if (text === undefined) {
    throw new UnusableReleaseError(
      `the document of release ${head.release} is no longer in the store; release it again`,
    );
  }
  const sha256 = createHash('sha256').update(text, 'utf8').digest('hex');
  if (sha256 !== head.sha256) {
    throw new UnusableReleaseError(
      `the document of release ${head.release} has the checksum ${sha256} instead of ${head.sha256}; release it again`,
    );
  }
  const { document, warnings } = yield* parser.parse(head.format, text);
  return { head, gray, isTrial, modRevision, text, document, warnings, contentRow };
}

const namedWarnings = 5;

/** Describes all corrections of a document in one sentence. */
export function correctionsOf(warnings: readonly DocumentWarning[]): string {
  const named = warnings
    .slice(0, namedWarnings)
    .map(({ message, position: { line, column } }) => `line ${line}, column ${column}: ${message}`);
  const more = warnings.length - named.length;
  return `${named.join('; ')}${more > 0 ? `; and ${more} more` : ''}`;
}

/** Reads the row of a release; undefined when it is gone. @throws ConclaveError (rejects). */
export async function fetchContent(
  kv: Kv,
  id: NamespaceId,
  release: bigint,
  signal: AbortSignal,
): Promise<StoredRow | undefined> {
  const entry = await kv.get(releaseKey(id, release), { signal });
  return entry === null ? undefined : { key: entry.key, value: entry.value, modRevision: entry.modRevision };
}
