import { type DocumentText } from '../drafts/change-notes.js';
import { ConfigModelError } from '../error.js';
import { AnchoredEdits, type FollowerRule, mayHaveAliases } from './anchored-edits.js';
import { applyEdits } from './edit-document.js';
import { type ValueEdits } from './value-edits.js';

/** True if values can only be copied from `source` with regard to YAML anchors. */
export function involvesAnchors(target: DocumentText, source: DocumentText): boolean {
  return target.format === 'yaml' && (mayHaveAliases(target) || mayHaveAliases(source));
}

/**
 * Writes values that come from `source` into the text of `target`, without changing any other value. It writes no
 * override that an anchor already supplies.
 *
 * @param aliases `source` if both are versions of one document, so that the source's aliases fit the target.
 * @param followers default: the edit fails if another value would change with an anchor.
 * @throws ConfigModelError `invalid-document` when that is impossible.
 */
export function copyValues(
  target: DocumentText,
  source: DocumentText,
  edits: ValueEdits,
  aliases: 'source' | 'target',
  followers?: FollowerRule,
): string {
  if (edits.size === 0 || !involvesAnchors(target, source))
    return applyEdits(target.format, target.content, edits);
  const anchored = new AnchoredEdits(target.content, edits, source, followers);
  try {
    return aliases === 'source' ? anchored.withSourceAliases() : anchored.verified(anchored.inPlace());
  } catch (error) {
    if (!(error instanceof ConfigModelError)) throw error;
    // A plain edit can still succeed, as when it removes the only alias of a changed anchor.
    try {
      return applyEdits(target.format, target.content, edits);
    } catch {
      throw error;
    }
  }
}
