import { type DocumentText, valuesOf } from '../drafts/change-notes.js';
import { type ConfigValue, isTree } from '../value.js';
import { isSealed } from './sealed-text.js';

/** An encrypted value of a document. */
export interface FoundSecret {
  /** The path that it is encrypted for: as the document spells it, and that of the list for a value in a list. */
  readonly path: string;
  readonly text: string;
  /** The list at `path`, for a value in a list. */
  readonly list?: ConfigValue;
}

/** The IDs of the config center's data keys have this prefix and 16 hexadecimal digits. */
export const dataKeyPrefix = 'dk-';

const dataKeyUse = /enc\\?:v1\\?:(dk-[0-9a-f]{16})\\?:/g;

/** The data keys that a text mentions. It needs no parser, so it also works on rows and invalid drafts. */
export function dataKeyIdsIn(text: string): readonly string[] {
  return [...new Set(Array.from(text.matchAll(dataKeyUse), ([, id = '']) => id))];
}

/** Undefined for cleartext, and for a value that an application encrypted with its own key. */
export function dataKeyIdOf(text: string): string | undefined {
  return isSealed(text) ? dataKeyIdsIn(text)[0] : undefined;
}

export function sealedTextsIn(value: ConfigValue | undefined): readonly string[] {
  if (typeof value === 'string') return isSealed(value) ? [value] : [];
  if (typeof value !== 'object' || value === null) return [];
  return Object.values(value).flatMap((member) => sealedTextsIn(member as ConfigValue));
}

/** The values that the config center encrypted. A document that cannot be parsed has none. */
export function secretsOf(document: DocumentText | undefined): readonly FoundSecret[] {
  if (document === undefined || dataKeyIdsIn(document.content).length === 0) return [];
  return [...(valuesOf(document) ?? [])].flatMap(([path, value]) => {
    const place = Array.isArray(value) ? { path, list: value } : { path };
    return sealedTextsIn(value).flatMap((text) =>
      dataKeyIdOf(text) === undefined ? [] : [{ ...place, text }],
    );
  });
}

/** Replaces every encrypted string in a value. */
export function mapSealed(value: ConfigValue, replace: (text: string) => string): ConfigValue {
  if (typeof value === 'string') return isSealed(value) ? replace(value) : value;
  if (Array.isArray(value)) return value.map((item) => mapSealed(item as ConfigValue, replace));
  if (!isTree(value)) return value;
  return Object.fromEntries(
    Object.entries(value).map(([name, member]) => [name, mapSealed(member, replace)]),
  );
}
