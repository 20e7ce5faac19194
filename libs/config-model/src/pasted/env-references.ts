import { ConfigModelError } from '../error.js';
import { documentBytesMax, LimitError } from '../limits.js';
import { isSealed } from '../secrets/sealed-text.js';
import { isSecretName } from './likely-secrets.js';

type Values = ReadonlyMap<string, string>;

/** For each variable with references, the names that it refers to directly. */
export type References = ReadonlyMap<string, ReadonlySet<string>>;

export interface ExpandedValues {
  readonly values: Values;
  readonly references: References;
  /** The variables in which `$NAME`, without braces, names a variable of the file. It stays text. */
  readonly unbraced: readonly string[];
  /** With `all`, the variables in which `$NAME` names no variable of the file. It stays text too. */
  readonly unresolved: readonly string[];
}

type Part = string | Reference;

interface Reference {
  readonly name: string;
  /** `-`: the operand replaces a missing or empty value. `+`: it replaces any other value. */
  readonly operator: string | undefined;
  readonly operand: Part[];
}

const token = /\\\$|\$\{([\w.]+)(\}|:?[-+?=])|\}|\$([A-Za-z_]\w*)/g;
const depthMax = 100;

/**
 * Replaces `${NAME}` with the value that the same file gives it. The operators and `\$` are those of dotenv-expand.
 * That package is not used, because it also expands `$word` in a password, and turns an unknown name into an empty
 * string. Inserted text is never scanned again.
 *
 * @param all also replaces `$NAME` if the file sets that name.
 * @throws ConfigModelError `invalid-document` for an unknown name, a cycle or a malformed reference; LimitError.
 */
export function expandReferences(values: Values, all: boolean = false): ExpandedValues {
  const expansion = new Expansion(values, (name) => all && values.has(name));
  return {
    values: new Map([...values.keys()].map((name) => [name, expansion.valueOf(name, 0)])),
    references: expansion.references,
    unbraced: all ? [] : variablesWithUnbraced(values, 'set'),
    unresolved: all ? variablesWithUnbraced(values, 'unset') : [],
  };
}

/** The variables that contain `$NAME`, for a name that is set or unset in the file. */
export function variablesWithUnbraced(values: Values, kind: 'set' | 'unset'): string[] {
  const matches = (text: string): boolean =>
    [...text.matchAll(token)].some(
      ({ 3: name }) => name !== undefined && values.has(name) === (kind === 'set'),
    );
  return [...values].flatMap(([name, text]) => (matches(text) ? [name] : []));
}

/** The variables that contain `${NAME}` or `$NAME` for a name that the file sets. */
export function variablesWithReferences(values: Values): string[] {
  const refers = (text: string): boolean =>
    [...text.matchAll(token)].some(({ 1: braced, 3: unbraced }) => values.has(braced ?? unbraced ?? ''));
  return [...values].flatMap(([name, text]) => (refers(text) ? [name] : []));
}

/** The other variables that include one of `names`, directly or through further references. */
export function variablesIncluding(references: References, names: Iterable<string>): string[] {
  const users = new Map<string, string[]>();
  for (const [user, used] of references) {
    for (const name of used)
      users
        .set(name, users.get(name) ?? [])
        .get(name)!
        .push(user);
  }
  const given = new Set(names);
  const found = new Set(given);
  for (const name of found) for (const user of users.get(name) ?? []) found.add(user);
  return [...found].filter((name) => !given.has(name));
}

class Expansion {
  readonly references = new Map<string, Set<string>>();
  private readonly done = new Map<string, string>();
  /** The variables that are being expanded, the outermost first. */
  private readonly open: string[] = [];
  private length = 0;

  constructor(
    private readonly values: Values,
    private readonly expandsUnbraced: (name: string) => boolean,
  ) {}

  valueOf(name: string, depth: number): string {
    const known = this.done.get(name);
    if (known !== undefined) return known;
    if (this.open.includes(name)) {
      const cycle = [...this.open.slice(this.open.indexOf(name)), name].join(' -> ');
      throw invalid(`the references form a cycle (${cycle}); replace one of them with a value`);
    }
    this.open.push(name);
    const text = this.textOf(name, partsOf(name, this.values.get(name)!, this.expandsUnbraced), depth);
    this.open.pop();
    this.length += text.length;
    this.done.set(name, text);
    return text;
  }

  private textOf(owner: string, parts: readonly Part[], depth: number): string {
    if (depth > depthMax)
      throw new LimitError(
        `references are nested more than ${depthMax} levels deep at ${owner}; remove some`,
      );
    let text = '';
    for (const part of parts) {
      text += typeof part === 'string' ? part : this.resolve(owner, part, depth + 1);
      if (this.length + text.length > documentBytesMax)
        throw new LimitError(
          `the expanded values exceed the limit of ${documentBytesMax} bytes at ${owner}; split the file`,
        );
    }
    return text;
  }

  private resolve(owner: string, { name, operator, operand }: Reference, depth: number): string {
    // `PORT=${PORT:-3000}` refers to the shell's variable, which is never read.
    const isSet = this.values.has(name) && (name !== owner || operator === undefined);
    if (!isSet && operator === undefined) throw unknownName(owner, name);
    const value = isSet ? this.valueOf(name, depth) : '';
    if (operator === '+') return value === '' ? '' : this.textOf(owner, operand, depth);
    if (isSealed(value))
      throw invalid(`${owner} refers to ${name}, which is encrypted; put its plain value in the file`);
    if (isSet) this.references.set(owner, (this.references.get(owner) ?? new Set<string>()).add(name));
    return value === '' ? this.textOf(owner, operand, depth) : value;
  }
}

function partsOf(owner: string, text: string, expandsUnbraced: (name: string) => boolean): readonly Part[] {
  const levels: Part[][] = [[]];
  const lastBrace = text.lastIndexOf('}');
  let at = 0;
  for (const { 0: found, 1: name, 2: end = '', 3: unbraced, index } of text.matchAll(token)) {
    const parts = levels.at(-1)!;
    parts.push(text.slice(at, index));
    at = index + found.length;
    if (found === '}' && levels.length > 1) levels.pop();
    else if (unbraced !== undefined && expandsUnbraced(unbraced))
      parts.push({ name: unbraced, operator: undefined, operand: [] });
    else if (name === undefined || index > lastBrace) parts.push(found === '\\$' ? '$' : found);
    else if (/[?=]/.test(end)) throw malformed(owner);
    else {
      const reference: Reference = { name, operator: end === '}' ? undefined : end.at(-1), operand: [] };
      parts.push(reference);
      if (end !== '}') levels.push(reference.operand);
    }
  }
  if (levels.length > 1) throw malformed(owner);
  return [...levels[0]!, text.slice(at)];
}

function unknownName(owner: string, name: string): ConfigModelError {
  // The apparent name may be a part of a password, also inside a URL.
  const conventional = isSecretName(owner) ? /^[A-Z][A-Z\d]*_[A-Z\d_]+$/ : /^[A-Z][A-Z\d_]*$/;
  const shown = conventional.test(name) ? name : 'a variable';
  return invalid(
    `${owner} refers to ${shown}, which the file does not set; the shell's variables are never used; ` +
      'set it in the file, or write \\$ for a literal dollar sign',
  );
}

function malformed(owner: string): ConfigModelError {
  return invalid(
    `${owner} has an unsupported reference; write \${NAME} or \${NAME:-default}, or \\$ for a literal dollar sign`,
  );
}

function invalid(message: string): ConfigModelError {
  return new ConfigModelError('invalid-document', message);
}
