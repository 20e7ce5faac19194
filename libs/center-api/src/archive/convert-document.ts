import {
  byteLength,
  ConfigModelError,
  documentBytesMax,
  type DocumentFormat,
  type DocumentText,
  LimitError,
  parseDocument,
  parseStored,
  propertyLines,
  renderDocument,
} from '@conclave/config-model';
import stripJsonComments from 'strip-json-comments';
import { type Document, isScalar, parseAllDocuments } from 'yaml';
import { DocumentRejection } from './archived-document.js';
import { documentTooLarge } from './source-files.js';

/** A document that can be released. */
export interface ConvertedDocument extends DocumentText {
  readonly notices: readonly string[];
}

type Rewrite = (text: string) => string;

/** Each rewrite keeps the values that the document's original readers saw. */
const rewrites: Readonly<Record<DocumentFormat, readonly [Rewrite, string] | undefined>> = {
  json: [withoutComments, 'comments and trailing commas were removed'],
  properties: [withoutRepeatedKeys, 'repeated keys keep their last value; the earlier values were removed'],
  yaml: [withoutEmptyDocuments, 'separators of empty YAML documents are now comments'],
  text: undefined,
};

/** A no-break space, a zero-width space or a byte order mark. */
const invisibleSpace = /[\u00A0\u200B\uFEFF]/;

/** The properties parser would read each line of a JSON document as a key. */
const jsonStart = /^\s*(?:\{\s*["}]|\[\s*[{"\]])/;

/** Spring reads the comment `#---` as the start of another document, which a key limits to a profile. */
function hasSpringProfiles(properties: string): boolean {
  return /^[#!]---\s*$/m.test(properties) && /^[ \t]*spring\.config\.activate\./m.test(properties);
}

/**
 * @param wasReleased true for an export. It keeps the values that its readers saw.
 * @throws DocumentRejection
 */
export function convertDocument(given: DocumentText, wasReleased = false): ConvertedDocument {
  const { format } = given;
  checkSize(given.content);
  if (!wasReleased) checkNoNul(given.content);
  if (!wasReleased && format === 'properties' && jsonStart.test(given.content))
    throw new DocumentRejection('it contains JSON, not properties; give it the extension .json');
  if (!wasReleased && format === 'properties' && hasSpringProfiles(given.content))
    throw new DocumentRejection(
      "it has Spring profiles, whose values would replace each other; split the file at each '#---', and import each part into its environment",
    );
  // The YAML library, which the steps below use, does not treat a single carriage return as a line ending.
  const content = format === 'yaml' ? given.content.replace(/\r(?!\n)/g, '\n') : given.content;
  const first = problemOf(format, content);
  const [rewrite, notice] = rewrites[format] ?? [];
  if (first === undefined || rewrite === undefined || notice === undefined)
    return { format, content, notices: [] };
  const rewritten = rewrite(content);
  checkSize(rewritten);
  const problem = rewritten === content ? first : problemOf(format, rewritten);
  const notices = rewritten === content ? [] : [notice];
  if (problem === undefined) return { format, content: rewritten, notices };
  if (wasReleased) return corrected({ format, content }, problem);
  throw new DocumentRejection(
    `${problem}; correct or split the file, or add .txt to its name to import it as text without keys`,
  );
}

/** Renders only the values of a document, because comments are never encrypted. */
export function withValuesOnly(document: ConvertedDocument): ConvertedDocument {
  const { values, tree } = parseStored(document.format, document.content);
  return { ...document, content: renderDocument(document.format, values, tree) };
}

export function isReadAsKeys(document: DocumentText): boolean {
  try {
    return convertDocument(document).format !== 'text';
  } catch (error) {
    if (error instanceof DocumentRejection) return false;
    throw error;
  }
}

/**
 * Text that was copied from a web page, or joined from several files, can have keys that look right but differ from
 * those that the application reads.
 *
 * @throws DocumentRejection
 */
export function checkVisibleKeys({ format, content }: DocumentText): void {
  for (const path of parseStored(format, content).values.keys()) {
    const [character] = invisibleSpace.exec(path) ?? [];
    if (character === undefined) continue;
    // In properties, the rest of the key may be a value that the space was meant to separate.
    const name = path.split(invisibleSpace).find((part) => part !== '') ?? '';
    const code = character.charCodeAt(0).toString(16).toUpperCase().padStart(4, '0');
    throw new DocumentRejection(
      `the key '${name}' has the invisible character U+${code}; remove it, or replace it with an ordinary space`,
    );
  }
}

/** @throws DocumentRejection */
export function checkNoNul(content: string): void {
  if (!content.includes('\0')) return;
  throw new DocumentRejection(
    'it contains NUL characters; if it is UTF-16, set the encoding (--encoding) to utf-16le or utf-16be',
  );
}

function checkSize(content: string): void {
  const bytes = byteLength(content);
  if (bytes > documentBytesMax) throw documentTooLarge(bytes);
}

function problemOf(format: DocumentFormat, content: string): string | undefined {
  try {
    parseDocument(format, content);
    return undefined;
  } catch (error) {
    if (error instanceof LimitError) throw new DocumentRejection(error.message);
    if (error instanceof ConfigModelError) return error.message;
    throw error;
  }
}

/** Renders the values that the SDK reads from a release which only an earlier version accepted. */
function corrected({ format, content }: DocumentText, problem: string): ConvertedDocument {
  try {
    const { values, tree } = parseStored(format, content);
    const rendered = renderDocument(format, values, tree);
    checkSize(rendered);
    parseDocument(format, rendered);
    const notice = `rewritten without comments, with the values that the SDK reads (${problem})`;
    return { format, content: rendered, notices: [notice] };
  } catch (error) {
    throw error instanceof ConfigModelError ? new DocumentRejection(problem) : error;
  }
}

/** Keeps line numbers, so that a later error points at the user's file. */
function withoutComments(text: string): string {
  const stripped = stripJsonComments(text, { trailingCommas: true });
  if (stripped === text) return text;
  return stripped
    .split('\n')
    .map((line) => line.trimEnd())
    .join('\n');
}

/** An earlier value may be a secret, and comments are never encrypted. Line numbers are kept. */
function withoutRepeatedKeys(text: string): string {
  let lines: ReturnType<typeof propertyLines>;
  try {
    lines = propertyLines(text);
  } catch (error) {
    if (error instanceof ConfigModelError) return text;
    throw error;
  }
  const last = new Map(lines.map((line) => [line.path, line]));
  let [result, from] = ['', 0];
  for (const { key, start, end } of lines.filter((line) => last.get(line.path) !== line)) {
    const lineEndings = text.slice(start, end).replace(/[^\r\n]/g, '');
    result += `${text.slice(from, start)}# an earlier value of ${key} was removed${lineEndings}`;
    from = end;
  }
  return result + text.slice(from);
}

function withoutEmptyDocuments(text: string): string {
  if (!/^---/m.test(text)) return text;
  const documents = yamlDocuments(text);
  const filled = documents.filter(({ contents }) => !isScalar(contents) || contents.source !== '');
  return documents.length > 1 && filled.length <= 1 ? text.replace(/^---(?=[ \t]*(?:#|$))/gm, '# ---') : text;
}

function yamlDocuments(text: string): readonly Document.Parsed[] {
  // The library's check for duplicate keys takes quadratic time, and so does adding source lines to errors.
  return parseAllDocuments(text, { uniqueKeys: false, prettyErrors: false, logLevel: 'silent' });
}
