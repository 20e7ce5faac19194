import {
  type DocumentText,
  parseStored,
  plainPath,
  type SeenValues,
  unseenPaths,
} from '@conclave/config-model';
import { CenterError } from './failure.js';

/**
 * Checks the condition of an edit.
 *
 * @param next the edited text with its secrets encrypted. An unchanged secret keeps its ciphertext there, so the retry
 * of a secret's edit finds its own value too.
 * @throws CenterError `conflict`.
 */
export function checkSeenValues(
  paths: Iterable<string>,
  seen: SeenValues,
  before: DocumentText,
  next: DocumentText,
): void {
  const [first, ...others] = unseenPaths(
    paths,
    seen,
    parseStored(before.format, before.content),
    parseStored(next.format, next.content),
  );
  if (first === undefined) return;
  const subject = first === '' ? 'the text' : `'${plainPath(first)}'`;
  const more = others.length === 0 ? '' : ` and ${others.length} more`;
  const message = `${subject}${more} changed after you loaded the draft; nothing was saved; reload it, and choose the value to keep`;
  throw new CenterError({ code: 'conflict', reason: 'value-changed', message });
}
