import { differenceOf } from '../difference.js';
import { type DocumentFormat, parseStored } from '../formats/document.js';
import { type ChangeNote, type ChangeNotes } from '../rows/actor.js';
import { type ConfigValue } from '../value.js';
import { isSameOrAbsent } from './path-changes.js';

/** The path of a note that covers a whole document, whose changes are not noted by path. */
export const wholeDocument = '';

/** A document as it is stored in a row. */
export interface DocumentText {
  readonly format: DocumentFormat;
  readonly content: string;
}

/** The values of a stored text; undefined when it is invalid or expands beyond a limit. */
export function valuesOf({ format, content }: DocumentText): ReadonlyMap<string, ConfigValue> | undefined {
  try {
    return parseStored(format, content).values;
  } catch {
    return undefined;
  }
}

/**
 * Updates the notes of a draft after it was saved. Every path that differs from the document in force has a
 * note. A path that this save did not change keeps its note. When the text cannot be parsed, all notes are
 * kept until it can be parsed again. A key rotation keeps the notes of earlier edits.
 *
 * @param former the previous draft with its notes; undefined when there was none.
 */
export function notesAfter(
  inForce: DocumentText | undefined,
  former: (DocumentText & { readonly changes: ChangeNotes }) | undefined,
  next: DocumentText,
  note: ChangeNote,
): ChangeNotes {
  const values = valuesOf(next);
  if (values === undefined) return new Map([...(former?.changes ?? []), [wholeDocument, note]]);
  const base = (inForce && valuesOf(inForce)) ?? new Map<string, ConfigValue>();
  // An invalid text has no values to compare with, so correcting it leaves each earlier change with its author.
  const before = former === undefined ? base : (valuesOf(former) ?? values);
  return new Map(
    differenceOf(base, values).map(({ path }) => {
      if (note.isRotation === true)
        return [path, former?.changes.get(path) ?? former?.changes.get(wholeDocument) ?? note];
      const kept = isSameOrAbsent(before.get(path), values.get(path)) ? former?.changes.get(path) : undefined;
      return [path, kept ?? note];
    }),
  );
}
