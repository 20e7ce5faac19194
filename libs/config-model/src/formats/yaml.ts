import {
  Composer,
  type CST,
  type Document,
  Lexer,
  LineCounter,
  type ParsedNode,
  Parser,
  stringify,
} from 'yaml';
import { ConfigModelError, type Position } from '../error.js';
import { LimitError } from '../limits.js';
import { type Steps } from '../steps.js';
import { type ConfigTree, type ConfigValue } from '../value.js';
import { type MemberNotes, type Objection, refuse } from './objection.js';
import { mostDepth, tooDeepMessage } from './path.js';
import { YamlReader } from './yaml-reader.js';

/**
 * The maximum depth for the parser. Besides the nested objects and lists, its stack has the document and the
 * current value.
 */
const mostParts = mostDepth + 3;
const lexemesPerStep = 128;

export const composerOptions = {
  version: '1.2',
  schema: 'core',
  merge: true,
  intAsBigInt: true,
  resolveKnownTags: false,
  // The YamlReader finds duplicate keys, together with different spellings of the same name.
  uniqueKeys: false,
} as const;

/** Receives the root node of a YAML text, with the tokens that locate its values. An empty text has none. */
export type NodeListener = (root: ParsedNode | null) => void;

/**
 * Parses one YAML 1.2 document with the core schema: text, numbers, booleans, null, sequences and maps.
 * Anchors and merge keys (`<<`) work. Tags of other types, duplicate keys and a second document are refused.
 *
 * @throws ConfigModelError `invalid-document` with the position.
 */
export function* parseYaml(
  text: string,
  object: Objection = refuse,
  { note, onNodes }: { readonly note?: MemberNotes; readonly onNodes?: NodeListener | undefined } = {},
): Steps<ConfigValue> {
  const lines = new LineCounter();
  const at = (offset: number): Position => {
    const { line, col } = lines.linePos(offset);
    return { line: Math.max(1, line), column: Math.max(1, col) };
  };
  const document = yield* composed(withLineFeeds(text), lines, at, onNodes !== undefined);
  yield;
  const [error] = document.errors;
  if (error !== undefined)
    throw new ConfigModelError('invalid-document', withoutSource(error.message), at(error.pos[0]));
  for (const { message, pos } of document.warnings) {
    const tag = /^Unresolved tag: tag:yaml\.org,2002:(binary|omap|pairs|set|timestamp)$/.exec(message)?.[1];
    if (tag === undefined) throw new ConfigModelError('invalid-document', withoutSource(message), at(pos[0]));
    object({
      message: `the tag !!${tag} is not supported; ${remedies[tag] ?? ''}`,
      position: at(pos[0]),
    });
  }
  const value = new YamlReader(object, at, note).read(document.contents);
  onNodes?.(document.contents);
  return value;
}

/** The parser's messages that continue with a part of the text. */
const quotingMessage =
  /^(?:Unresolved tag|Could not resolve tag|Not a valid tag|Not a YAML token|Block scalar header includes extra characters|Invalid escape sequence|Unexpected \S+ token in YAML (?:stream|document)|Verbatim tags aren't resolved)|tag has no suffix$/;

/** An unquoted password that starts with a character such as `!` or `|` must not reach a log. The position finds it. */
function withoutSource(message: string): string {
  const [summary] = quotingMessage.exec(message) ?? [];
  return summary === undefined ? message : `${summary}; if this is a string, write it in single quotes`;
}

const remedies: Readonly<Record<string, string>> = {
  binary: 'write the string without the tag, and decode it in the application',
  omap: 'write a map without the tag; it keeps its order',
  pairs: 'write a list without the tag',
  set: 'write a list without the tag',
  timestamp: 'write the string without the tag',
};

/**
 * Composes the document. Documents that are nested too deeply are refused before, because the composer
 * recurses for every level.
 */
function* composed(
  text: string,
  lines: LineCounter,
  at: (offset: number) => Position,
  keepSourceTokens: boolean,
): Steps<Document.Parsed> {
  const parser = new Parser(lines.addNewLine);
  const tokens: CST.Token[] = [];
  lines.addNewLine(0);
  let lexemes = 0;
  for (const lexeme of new Lexer().lex(text)) {
    for (const token of parser.next(lexeme)) tokens.push(token);
    if (parser.stack.length > mostParts) throw new LimitError(tooDeepMessage, at(parser.offset));
    if (++lexemes % lexemesPerStep === 0) yield;
  }
  tokens.push(...parser.end());
  const composer = new Composer({ ...composerOptions, keepSourceTokens });
  const [document, second] = withoutStackTraces(() => {
    const [first, next] = composer.compose(tokens, true, text.length);
    return [first, next];
  });
  if (document === undefined) throw new Error('the composer gives a document for every text');
  if (second !== undefined) {
    const message = 'multiple YAML documents are not supported; put each in its own namespace';
    throw new ConfigModelError('invalid-document', message, at(second.range[0]));
  }
  return document;
}

/** The composer creates an `Error` for every problem, and a stack trace costs more than parsing a line. */
function withoutStackTraces<Result>(run: () => Result): Result {
  const limit: unknown = Reflect.get(Error, 'stackTraceLimit');
  // Unlike an assignment, this does not throw where the built-in objects are frozen.
  Reflect.set(Error, 'stackTraceLimit', 0);
  try {
    return run();
  } finally {
    Reflect.set(Error, 'stackTraceLimit', limit);
  }
}

/** In YAML a single carriage return ends a line, but the parser treats it as text. Offsets stay the same. */
export function withLineFeeds(text: string): string {
  return text.replace(/\r(?!\n)/g, '\n');
}

/** Renders a tree as text that {@link parseYaml} parses to the same tree. */
export function renderYaml(tree: ConfigTree): string {
  return stringify(tree, { version: '1.2', schema: 'core', lineWidth: 0 });
}
