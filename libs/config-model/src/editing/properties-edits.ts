import { plainPath } from '../formats/path.js';
import { PathResolver } from '../formats/path-resolver.js';
import { endsInOddBackslashes, propertyLines, renderProperties } from '../formats/properties.js';
import { type ConfigValue } from '../value.js';
import { slotsToRemove } from './edited-tree.js';
import { SourceText } from './source-text.js';
import { type ValueEdits } from './value-edits.js';

type Values = ReadonlyMap<string, ConfigValue>;

/** The values of a properties document after an edit. Values other than strings are stored as JSON. */
export function editedProperties(before: Values, edits: ValueEdits): ReadonlyMap<string, string> {
  const spellings = Object.create(null) as Record<string, string[]>;
  for (const path of before.keys()) (spellings[plainPath(path)] ??= []).push(path);
  // To the resolver, the document is one map of dotted keys.
  const tree = Object.fromEntries(Object.keys(spellings).map((key) => [key, '']));
  const resolver = new PathResolver();
  const after = new Map(before as ReadonlyMap<string, string>);
  for (const [path, value] of edits) {
    if (value !== undefined) continue;
    const keys = before.has(path)
      ? [path]
      : slotsToRemove(resolver.resolve(tree, path)).flatMap(({ key }) => spellings[key]!);
    for (const key of keys) after.delete(key);
  }
  for (const [path, value] of edits) {
    if (value === undefined) continue;
    const key = after.has(path) ? path : spellings[plainPath(path)]?.find((spelling) => after.has(spelling));
    after.set(key ?? path, typeof value === 'string' ? value : JSON.stringify(value));
  }
  return after;
}

/** Rewrites the lines whose values differ. Comments, order and separators are preserved. */
export function writeProperties(text: string, before: Values, after: ReadonlyMap<string, string>): string {
  const source = new SourceText(text);
  let isContinued = false;
  for (const { path, key, separator, start, end } of propertyLines(text)) {
    const value = after.get(path);
    isContinued = value === before.get(path) && endsInOddBackslashes(text.slice(start, end));
    if (value === undefined) source.removeLines(start, end);
    else if (value !== before.get(path)) {
      const escaped = renderProperties(new Map([['', value]])).slice(1, -1);
      // After a separator of only white space, a leading `=` or `:` would be read as the separator.
      const needsSign = separator === '' || (separator.trim() === '' && /^[=:]/.test(value));
      source.replace(start, end, key + separator + (needsSign ? '=' : '') + escaped);
    }
  }
  const added = renderProperties(new Map([...after].filter(([path]) => !before.has(path))));
  // A blank line keeps a final backslash from joining the first new line to the last value.
  if (added !== '') source.insert(text.length, (isContinued ? '\n' : '') + added);
  return source.edited();
}
