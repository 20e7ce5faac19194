import { type ConfigModelError } from '../error.js';
import { type ConfigValue, isCollection } from '../value.js';
import { type DocumentFormat, type ParsedDocument } from './document.js';
import { type Objection } from './objection.js';

/** All that parsing a text has produced. Strict and lenient callers can both get their result from it. */
export interface ParseOutcome {
  readonly format: DocumentFormat;
  /** In the order in which the parser has raised them. */
  readonly objections: readonly Parameters<Objection>[];
  readonly result: ParsedDocument | ConfigModelError;
}

/** Outcomes by their text. The implementation decides what to keep, and for how long. */
export interface ParseCache {
  get(text: string): ParseOutcome | undefined;
  set(text: string, outcome: ParseOutcome): unknown;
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

/** The outcome of a text, which `parse` computes if it is unknown. Undefined when the text is not to be cached. */
export function cachedOutcome(
  format: DocumentFormat,
  text: string,
  parse: () => ParseOutcome,
): ParseOutcome | undefined {
  const known = installed?.get(text);
  if (known?.format === format) return known;
  if (installed === undefined || text.length < lengthMin) return undefined;
  const outcome = parse();
  if ('tree' in outcome.result) freeze(outcome.result.tree);
  installed.set(text, outcome);
  return outcome;
}

/** Aliases share objects, so each is visited once. */
function freeze(value: ConfigValue): void {
  if (!isCollection(value) || Object.isFrozen(value)) return;
  for (const member of Object.values(Object.freeze(value))) freeze(member as ConfigValue);
}
