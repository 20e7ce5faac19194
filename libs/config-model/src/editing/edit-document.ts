import { differenceOf } from '../difference.js';
import { ConfigModelError, quoted } from '../error.js';
import { type DocumentFormat, type ParsedDocument } from '../formats/document.js';
import { flatten } from '../formats/flatten.js';
import { refuse } from '../formats/objection.js';
import { byteLength, documentBytesMax, editTooLarge, LimitError } from '../limits.js';
import { type ConfigValue, sameValue } from '../value.js';
import { EditedTree } from './edited-tree.js';
import { knownSyntax, parseForEdit, parseLocating } from './located-document.js';
import { editedProperties, writeProperties } from './properties-edits.js';
import { TreeWriter } from './tree-writer.js';
import { checkEdits, editRejected, type ValueEdits } from './value-edits.js';

type Values = ReadonlyMap<string, ConfigValue>;

/**
 * Sets values in the text of a document, and removes others (undefined). Paths are resolved as for reads.
 * Other values, comments, order and line endings are preserved, and an edit that changes no value returns the
 * same text.
 *
 * @throws LimitError when the edit or its result exceeds a limit; ConfigModelError `invalid-document` when the
 * text cannot be parsed, a path does not fit it, or another value would change too.
 */
export function editDocument(format: DocumentFormat, text: string, edits: ValueEdits): string {
  checkEdits(edits);
  return applyEdits(format, text, edits, Math.max(documentBytesMax, byteLength(text)));
}

/** Like {@link editDocument}, for edits that come from stored documents and are bounded by their size. */
export function applyEdits(
  format: DocumentFormat,
  text: string,
  edits: ValueEdits,
  bytesMax = Infinity,
): string {
  if (format === 'text') return editText(text, edits);
  const mark = text.startsWith('\uFEFF') ? '\uFEFF' : '';
  const body = text.slice(mark.length);
  let isLegacy = false;
  const before = parseForEdit(format, text, () => (isLegacy = true));
  const verified = (edited: string, expected: () => Values): string => {
    if (byteLength(edited) > bytesMax) throw editTooLarge();
    const { values } = parseEdited(format, edited, isLegacy);
    checkValues(before.values, expected(), values);
    return edited;
  };
  if (format === 'properties') {
    const values = editedProperties(before.values, edits);
    return verified(mark + writeProperties(body, before.values, values), () => values);
  }
  const tree = new EditedTree(before.tree, edits);
  // Setting `zip: 01067` to the string that it is read as still has to add the quotes.
  if (!isLegacy && sameValue(before.tree, tree.root)) return text;
  const written = new TreeWriter(format, body, tree).write(before.tree, knownSyntax(before));
  return verified(mark + written, () => flatten(tree.root));
}

/** A document of plain text has a single value, at the path `""`. */
function editText(text: string, edits: ValueEdits): string {
  const path = [...edits.keys()].find((each) => each !== '');
  if (path !== undefined) {
    throw new ConfigModelError(
      'invalid-document',
      `a text document has no value at ${quoted(path)}; edit the text as a whole`,
    );
  }
  const value = edits.get('');
  if (value === undefined) return text;
  return typeof value === 'string' ? value : JSON.stringify(value);
}

/** A document that could be released before an edit can be released after it. */
function parseEdited(format: DocumentFormat, edited: string, isLegacy: boolean): ParsedDocument {
  try {
    // The next edit usually starts from this text.
    return isLegacy ? parseForEdit(format, edited) : parseLocating(format, edited, refuse);
  } catch (error) {
    if (!(error instanceof ConfigModelError) || error instanceof LimitError) throw error;
    throw new ConfigModelError(
      'invalid-document',
      `the edit would make the document invalid (${error.message}); nothing was changed; edit the text instead`,
    );
  }
}

function checkValues(before: Values, expected: Values, actual: Values): void {
  const [wrong] = differenceOf(expected, actual);
  if (wrong === undefined) return;
  const intended = differenceOf(before, expected).map(({ path }) => path);
  const remedy = 'edit the text instead';
  if (intended.includes(wrong.path)) {
    throw editRejected(wrong.path, 'its value comes from a YAML alias or merge key', remedy);
  }
  const reason = `${quoted(wrong.path)} would change too, for example through a YAML alias`;
  throw editRejected(intended[0] ?? wrong.path, reason, remedy);
}
