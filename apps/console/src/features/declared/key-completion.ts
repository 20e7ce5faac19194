import { type DeclaredKey, type DocumentFormat } from '@conclave/config-model';

export interface KeyCompletion {
  /** The offset at which the typed part of the key begins. */
  readonly from: number;
  /** The declared keys below the enclosing maps, with the rest of their path. */
  readonly options: readonly { readonly label: string; readonly key: DeclaredKey }[];
}

interface KeyPosition {
  readonly parents: readonly string[];
  readonly typed: string;
}

/**
 * Completes the key that ends the text. It scans instead of parsing, because a text is invalid while a key is typed.
 *
 * @param before the text before the cursor.
 */
export function completeKey(
  format: DocumentFormat,
  before: string,
  keys: readonly DeclaredKey[],
): KeyCompletion | undefined {
  const position =
    format === 'json' ? jsonPosition(before) : format === 'text' ? undefined : linePosition(format, before);
  if (position === undefined) return undefined;
  const prefix = position.parents.map((name) => `${name}.`).join('');
  const options = keys
    .filter(({ path }) => path.startsWith(prefix) && !path.includes('*'))
    .map((key) => ({ label: key.path.slice(prefix.length), key }));
  return { from: before.length - position.typed.length, options };
}

function linePosition(format: DocumentFormat, before: string): KeyPosition | undefined {
  const lines = before.split('\n');
  const [, indent, typed] = /^( *)([^\s:=#!"'-][^\s:=]*|)$/.exec(lines.pop() ?? '') ?? [];
  if (indent === undefined || typed === undefined) return undefined;
  const parents: string[] = [];
  let depth = format === 'yaml' ? indent.length : 0;
  for (const line of lines.reverse()) {
    if (depth === 0) break;
    const start = line.search(/\S/);
    if (start < 0 || start >= depth || line[start] === '#') continue;
    // Anything but a map's key, such as a list item or a block scalar, has no declared keys below it.
    const [, name] = /^["']?([^\s:"'][^:"']*)["']?:(?: +&\S+)?\s*(?:#.*)?$/.exec(line.slice(start)) ?? [];
    if (name === undefined || name.startsWith('- ')) return undefined;
    parents.unshift(name);
    depth = start;
  }
  return { parents, typed };
}

function jsonPosition(before: string): KeyPosition | undefined {
  /** The key of each open collection; undefined for the root and for list items. */
  const open: { readonly name: string | undefined; readonly isMap: boolean }[] = [];
  let name: string | undefined;
  let previous = '';
  for (const [token, text, end] of before.matchAll(/"((?:[^"\\]|\\.)*)("?)|[{}[\],:]/g)) {
    const isKey = text !== undefined && (previous === '{' || previous === ',');
    if (end === '') {
      if (!isKey || open.length === 0 || open.some(({ isMap }) => !isMap)) return undefined;
      return { parents: open.flatMap((one) => one.name ?? []), typed: text };
    }
    if (isKey) name = text;
    if (token === '{' || token === '[')
      open.push({ name: previous === ':' ? name : undefined, isMap: token === '{' });
    if (token === '}' || token === ']') open.pop();
    previous = token;
  }
  return undefined;
}
