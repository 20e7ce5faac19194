import { ConfigModelError, quoted } from '../error.js';

/** Why the values at some paths cannot be written. A reason never contains a value, which may be a secret. */
export interface OutputProblem {
  readonly paths: readonly string[];
  readonly reason: string;
}

const namedProblemsMax = 10;

/** An output format cannot hold some values of a valid configuration. */
export class UnrepresentableError extends ConfigModelError {
  /** The paths of all such values, also those that the message omits. */
  readonly paths: readonly string[];
  /** The message without its remedy. */
  readonly summary: string;

  constructor(target: string, problems: readonly OutputProblem[]) {
    const named = problems
      .slice(0, namedProblemsMax)
      .map(({ paths, reason }) => `${paths.map(printable).join(' and ')} ${reason}`);
    const more = problems.length > named.length ? `; and ${problems.length - named.length} more` : '';
    const summary = `cannot write the configuration as ${target}: ${named.join('; ')}${more}`;
    super('invalid-document', `${summary}. Change these keys or values, or use JSON or YAML`);
    this.summary = summary;
    this.paths = [...new Set(problems.flatMap(({ paths }) => paths))];
  }
}

/** Writes one UTF-16 unit as `\uXXXX`, which JSON, YAML and properties all read. */
export function unicodeEscape(character: string): string {
  return `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`;
}

function printable(path: string): string {
  return quoted(path).replace(/\p{Cc}/gu, unicodeEscape);
}
