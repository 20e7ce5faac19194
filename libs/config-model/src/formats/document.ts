import { checkDepth } from '../limits.js';
import { atOnce, type Steps } from '../steps.js';
import { type ConfigTree, type ConfigValue } from '../value.js';
import { type DocumentWarning, refuse } from './objection.js';
import { builtDepthMax } from './path.js';
import { renderProperties } from './properties.js';
import { read, readCached, withoutExpansion } from './read-document.js';
import { renderYaml } from './yaml.js';

/** The syntax of a document. */
export type DocumentFormat = 'properties' | 'json' | 'yaml' | 'text';
export const documentFormats: readonly DocumentFormat[] = ['properties', 'json', 'yaml', 'text'];

/** Only documents of the same family can be merged. Text cannot be merged at all. */
export type FormatFamily = 'flat' | 'tree' | 'text';

export function familyOf(format: DocumentFormat): FormatFamily {
  if (format === 'properties') return 'flat';
  return format === 'text' ? 'text' : 'tree';
}

/** A parsed document. */
export interface ParsedDocument {
  readonly format: DocumentFormat;
  /**
   * The values by path. Plain text has one value, at the empty path. `null` is still included: see
   * {@link overlay}.
   */
  readonly values: ReadonlyMap<string, ConfigValue>;
  /** The values as a tree; empty for plain text. */
  readonly tree: ConfigTree;
}

/** A released document, with a warning for each part that would be refused today. */
export interface ReleasedDocument {
  readonly document: ParsedDocument;
  readonly warnings: readonly DocumentWarning[];
}

/**
 * Parses a document that a user is writing. The empty text is a document without values in every format but
 * `text`.
 *
 * @throws ConfigModelError `invalid-document` with the position.
 */
export function parseDocument(format: DocumentFormat, text: string): ParsedDocument {
  return readCached(format, text, refuse);
}

/**
 * Parses a released document. It accepts everything that earlier versions accepted, with a warning for each
 * value that {@link parseDocument} would refuse. Only those values differ from what earlier versions made of
 * them: where these made garbage, the result is the text, list or map that is written there.
 *
 * @throws ConfigModelError `invalid-document` for documents that no version accepted.
 */
export function parseReleased(format: DocumentFormat, text: string): ReleasedDocument {
  return atOnce(parseReleasedInSteps(format, text));
}

/** Like {@link parseReleased}, for a caller that lets its event loop turn. Only YAML takes several steps. */
export function* parseReleasedInSteps(format: DocumentFormat, text: string): Steps<ReleasedDocument> {
  const warnings: DocumentWarning[] = [];
  const document = yield* read(format, text, (warning) => warnings.push(warning));
  warnings.sort(({ position: a }, { position: b }) => a.line - b.line || a.column - b.column);
  return { document, warnings };
}

/**
 * Parses a stored release or draft in order to list, compare or edit its values. It is as lenient as
 * {@link parseReleased}, except for documents that expand to far more than their text.
 *
 * @throws LimitError for such a document; ConfigModelError `invalid-document` for a syntax error.
 */
export function parseStored(
  format: DocumentFormat,
  text: string,
  onWarning?: (warning: DocumentWarning) => void,
): ParsedDocument {
  return readCached(
    format,
    text,
    withoutExpansion((warning) => onWarning?.(warning)),
  );
}

/** Renders values as a document, which {@link parseDocument} parses to the same values. @throws LimitError */
export function renderDocument(
  format: DocumentFormat,
  values: ReadonlyMap<string, ConfigValue>,
  tree: ConfigTree,
): string {
  checkDepth(format === 'properties' ? [...values.values()] : tree, 'the document', builtDepthMax);
  switch (format) {
    case 'text':
      return String(values.get('') ?? '');
    case 'json':
      return `${JSON.stringify(tree, undefined, 2)}\n`;
    case 'yaml':
      return renderYaml(tree);
    case 'properties':
      return renderProperties(new Map([...values].map(([path, value]) => [path, asText(value)])));
  }
}

function asText(value: ConfigValue): string {
  return typeof value === 'string' ? value : JSON.stringify(value);
}
