import { type ConfigValue, isCollection } from '../value.js';
import { type DocumentFormat, type ParsedDocument } from './document.js';

/** Parsed documents by their text. The implementation decides what to keep, and for how long. */
export interface ParseCache {
  get(text: string): ParsedDocument | undefined;
  set(text: string, document: ParsedDocument): unknown;
}

/** A shorter text is cheap to parse, and would only displace the expensive ones. */
const lengthMin = 1_024;

let installed: ParseCache | undefined;

/**
 * Lets `parseDocument` and `parseStored` reuse their results in this process; undefined turns that off. Callers then
 * share documents, so their trees are frozen.
 */
export function setParseCache(cache: ParseCache | undefined): void {
  installed = cache;
}

export function cachedDocument(format: DocumentFormat, text: string): ParsedDocument | undefined {
  const known = installed?.get(text);
  return known?.format === format ? known : undefined;
}

/** Only for a document without warnings, which is the same for strict and lenient callers. */
export function cacheDocument(text: string, document: ParsedDocument): ParsedDocument {
  if (installed === undefined || text.length < lengthMin) return document;
  freeze(document.tree);
  installed.set(text, document);
  return document;
}

/** Aliases share objects, so each is visited once. */
function freeze(value: ConfigValue): void {
  if (!isCollection(value) || Object.isFrozen(value)) return;
  for (const member of Object.values(Object.freeze(value))) freeze(member as ConfigValue);
}
