import { ConfigModelError, type DocumentText, mergeDrafts, valuesOf } from '@conclave/config-model';

/** Why the user has to choose between their text and the stored one. */
export type ChoiceCause = 'both-changed' | 'own-syntax' | 'their-syntax' | 'unmergeable';

export interface TextChoice {
  readonly cause: ChoiceCause;
  /** The keys that both have changed. Empty if the choice is about the whole text. */
  readonly paths: readonly string[];
  /** The results of the two choices. Where the texts can be merged, both have all other changes. */
  readonly mine: DocumentText;
  readonly theirs: DocumentText;
}

/** Merges a user's unsaved text with a draft that has changed since `base`, unless that needs a choice. */
export function mergeTexts(
  base: DocumentText,
  mine: DocumentText,
  theirs: DocumentText,
): { readonly merged: DocumentText } | TextChoice {
  if (isSameText(theirs, base) || isSameText(theirs, mine)) return { merged: mine };
  const whole = (cause: ChoiceCause): TextChoice => ({ cause, paths: [], mine, theirs });
  if (valuesOf(theirs) === undefined) return whole('their-syntax');
  if (valuesOf(mine) === undefined) return whole('own-syntax');
  if (mine.format !== theirs.format || mine.format === 'text') return whole('unmergeable');
  const { format } = mine;
  try {
    const { content, conflicts } = mergeDrafts(base, mine, theirs);
    if (conflicts.length === 0) return { merged: { format, content } };
    return {
      cause: 'both-changed',
      paths: conflicts.map(({ path }) => path),
      mine: { format, content },
      theirs: { format, content: mergeDrafts(base, mine, theirs, 'theirs').content },
    };
  } catch (error) {
    if (error instanceof ConfigModelError) return whole('unmergeable');
    throw error;
  }
}

export function isSameText(a: DocumentText, b: DocumentText): boolean {
  return a.format === b.format && a.content === b.content;
}
