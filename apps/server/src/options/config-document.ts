import { createRequire } from 'node:module';
import type * as Yaml from 'yaml';

/** The outermost object of a configuration file, or the problems of the file. */
export type ConfigDocument = { readonly keys: object } | { readonly problems: readonly string[] };

/**
 * Parses one YAML 1.2 document, or JSON, which is a subset of it. Every problem has its line and column.
 * Duplicate keys, unknown tags and further documents are refused, because such a file can be read in two
 * ways.
 */
export function parseConfigDocument(content: string): ConfigDocument {
  // The parser takes longer to load than reading all flags, so only members with a configuration file load
  // it.
  const { parseDocument } = createRequire(import.meta.url)('yaml') as typeof Yaml;
  const document = parseDocument(content, { stringKeys: true, logLevel: 'error' });
  const problems = [...document.errors, ...document.warnings].map(({ code, message, linePos }) => {
    const [start] = linePos ?? [];
    const place = start === undefined ? '' : `line ${start.line}, column ${start.col}: `;
    return (
      place + (code === 'MULTIPLE_DOCS' ? 'multiple documents are not supported' : withoutPlace(message))
    );
  });
  if (problems.length > 0) return { problems };
  try {
    const value: unknown = document.toJS();
    if (isObject(value)) return { keys: value };
    return { problems: ['the top-level value is not an object'] };
  } catch (error) {
    // An alias refers to nothing, or would expand without limit.
    return { problems: [error instanceof Error ? error.message : String(error)] };
  }
}

export function isObject(value: unknown): value is object {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}

/** Removes the position and the excerpt that the parser has appended to a message. */
function withoutPlace(message: string): string {
  return message.replace(/ at line \d+, column \d+:?[^]*$/, '');
}
