import { type ConfigValue, isTree, mergeTrees, unflatten } from '@conclave/config-model';
import { Buffer } from 'node:buffer';
import { type ConfigClassDefinition } from './config-class.js';
import { type DocumentView } from './document-view.js';

/** A decrypted string, and the path of the value that contains it. */
export interface Secret {
  readonly path: string;
  readonly text: string;
}

export const placeholder = '[secret]';
/** A message that shares this many consecutive characters with a secret is assumed to quote it. */
const fragmentLength = 4;
const variableName = /^[A-Z][A-Z\d]*(_[A-Z\d]+)+$/;

/** The leading `scheme://` of a URL, which is not secret. Empty for any other value. */
export function schemeOf(secret: string): string {
  return /^[a-z][a-z\d+.-]*:\/\/(?=.)/i.exec(secret)?.[0] ?? '';
}

/** What a validator gets instead of a secret. A URL stays valid, so that the placeholder causes no violation of its own. */
export function placeholderFor(secret: string): string {
  const scheme = schemeOf(secret);
  return scheme === '' ? placeholder : `${scheme}secret.invalid`;
}

/**
 * Removes decrypted values from violations, which reach logs and the config center.
 *
 * Searching a message for the plaintext is not enough: validators truncate, escape and convert what they quote.
 * So a violation keeps its text in two cases only. Either the class reports the same text when it is given
 * placeholders instead of the secrets, or the violation starts with a path that holds no secret.
 *
 * @param violationsOf evaluates the same class against another view, with placeholders for `indirect`.
 * @param indirect the secrets that the class gets from outside the view, such as a variable, by the path that reads them.
 */
export function redactViolations(
  violations: readonly string[],
  { properties }: Pick<ConfigClassDefinition<object>, 'properties'>,
  view: DocumentView,
  violationsOf: (view: DocumentView) => readonly string[],
  indirect: readonly Secret[],
): readonly string[] {
  const encrypted = [...view.origins].filter(([, { secret }]) => secret === true).map(([path]) => path);
  if (encrypted.length + indirect.length === 0) return violations;
  const paths = pathsByName(properties, view);
  const inView = encrypted.filter((secret) => [...paths.values()].some((path) => overlaps(path, secret)));
  const readByClass = [...new Set([...inView, ...indirect.map(({ path }) => path)])];
  if (readByClass.length === 0) return violations;
  const secrets = [
    ...inView.flatMap((path) => stringsIn(view.values.get(path))),
    ...indirect.map(({ text }) => text),
  ];
  const masked = violationsOf(maskedView(view, inView));
  const redacted = violations.map((message) => {
    const independent = independentText(message, masked, secrets);
    if (independent !== undefined) return independent;
    const path = leadingPath(message, paths);
    if (path === undefined) return withheld('the configuration is invalid', readByClass);
    const affected = readByClass.filter((secret) => overlaps(path, secret));
    if (affected.length > 0) return withheld(`${path}: is invalid`, affected);
    return secrets.some((secret) => quotes(message, secret))
      ? withheld(`${path}: is invalid`, readByClass)
      : message;
  });
  return [...new Set(redacted)];
}

/**
 * Like {@link redactViolations}, for a schema of environment variables. A violation keeps its text if it is the same
 * with placeholders, or if it names only variables without a secret.
 *
 * @param masked the violations with placeholders instead of the secrets.
 */
export function redactVariableViolations(
  violations: readonly string[],
  masked: readonly string[],
  variables: readonly string[],
  secrets: readonly Secret[],
): readonly string[] {
  const secretNames = secrets.map(({ path }) => path);
  const texts = secrets.map(({ text }) => text);
  const publicWords = new Set(masked.flatMap((message) => message.split(/\W+/)));
  const redacted = violations.map((message) => {
    const independent = independentText(message, masked, texts);
    if (independent !== undefined) return independent;
    const words = message.split(/\W+/);
    const named = words.filter((word) => variables.includes(word));
    const affected = secretNames.filter((name) => named.includes(name));
    if (affected.length > 0) return withheld(`${affected[0]}: is invalid`, affected);
    if (named.length === 0) {
      const unset = words.find((word) => variableName.test(word) && publicWords.has(word));
      return withheld(
        unset === undefined ? 'the configuration is invalid' : `${unset}: is invalid`,
        secretNames,
      );
    }
    return redactText(message, secrets, (paths) => withheld(`${named[0]}: is invalid`, paths));
  });
  return [...new Set(redacted)];
}

/** Returns the message without the secrets that it quotes whole, if the run with placeholders has reported it too. */
function independentText(
  message: string,
  masked: readonly string[],
  secrets: readonly string[],
): string | undefined {
  if (masked.includes(message)) return message;
  const replaced = (substitute: (secret: string) => string): string =>
    secrets.reduce((text, secret) => text.replaceAll(secret, substitute), message);
  return masked.includes(replaced(placeholderFor)) ? replaced(() => placeholder) : undefined;
}

/**
 * Removes decrypted values from the messages of a validator, of which it is unknown which paths it reads.
 *
 * A hidden message still names its key: one of the paths of `views`, or a variable that shares nothing with a secret.
 */
export function redactMessages(
  messages: readonly string[],
  secrets: readonly Secret[],
  views: readonly DocumentView[] = [],
): readonly string[] {
  const isPath = (word: string): boolean => views.some(({ values }) => values.has(word));
  const isVariable = (word: string): boolean =>
    variableName.test(word) && (isPath(word) || !secrets.some(({ text }) => quotes(word, text)));
  return messages.map((message) =>
    redactText(message, secrets, (paths) => {
      const words = message.match(/[^\s":]+/g) ?? [];
      // Later words of a sentence, such as `port`, can equal a path by chance.
      const key = isPath(words[0] ?? '') ? words[0] : words.find(isVariable);
      return withheld(key === undefined ? 'the configuration is invalid' : `${key}: is invalid`, paths);
    }),
  );
}

/** Removes decrypted values from the reason of a failed health check. */
export function redactReason(reason: string, secrets: readonly Secret[]): string {
  return redactText(reason, secrets, (paths) => withheld('the check failed', paths, 'its reason'));
}

/**
 * Removes secrets from a route template, such as a webhook's path with a token. Short segments stay, because a
 * connection string often contains a word such as `orders`.
 */
export function redactRoute(route: string, secrets: readonly Secret[]): string {
  const whole = secrets.flatMap(({ text }) => [text, encodeURIComponent(Buffer.from(text).toString())]);
  return whole
    .filter((text) => text.length >= fragmentLength)
    .reduce((all, text) => all.replaceAll(text, placeholder), route)
    .replace(/[^/]{12,}/g, (segment) =>
      whole.some((text) => text.includes(segment)) ? placeholder : segment,
    );
}

/** An error of the SDK whose code has its own words and declared names, and so cannot quote a part of a secret. */
export class DescribedError extends Error {}

/** The name and code of an error. Its message is never reported, because it can contain a connection string. */
export function errorKind(error: unknown, secrets: readonly Secret[]): string {
  const { name, code } = (error ?? {}) as { readonly name?: unknown; readonly code?: unknown };
  const shown = (text: string): string =>
    error instanceof DescribedError
      ? piecesOf(text, secrets).join(placeholder)
      : redactText(text, secrets, () => placeholder);
  const hasCode = typeof code === 'string' || typeof code === 'number';
  return `${typeof name === 'string' ? shown(name) : 'an error'}${hasCode ? ` (${shown(String(code))})` : ''}`;
}

/** Replaces whole secrets. If a part of one remains, returns `substitute` for the paths of those secrets. */
function redactText(
  message: string,
  secrets: readonly Secret[],
  substitute: (paths: readonly string[]) => string,
): string {
  const pieces = piecesOf(message, secrets);
  const quoted = secrets.filter(({ text }) => pieces.some((piece) => quotes(piece, text)));
  if (quoted.length === 0) return pieces.join(placeholder);
  return substitute([...new Set(quoted.map(({ path }) => path))]);
}

/** The parts of a message between whole secrets. The longest is removed first, because one secret can contain another. */
function piecesOf(message: string, secrets: readonly Secret[]): readonly string[] {
  return [...secrets]
    .sort((a, b) => b.text.length - a.text.length)
    .reduce((all, { text }) => all.flatMap((piece) => piece.split(text)), [message]);
}

/** A driver quotes the password of a URL alone and decoded, and it may be shorter than a fragment. */
function passwordsIn(secret: string): readonly string[] {
  const [, password] = /:\/\/[^:/@]*:([^/]+)@/.exec(secret) ?? [];
  if (password === undefined) return [];
  const decoded = password.replace(/(?:%[\da-f]{2})+/gi, (escapes) =>
    Buffer.from(escapes.replaceAll('%', ''), 'hex').toString(),
  );
  return [password, decoded];
}

function withheld(summary: string, paths: readonly string[], subject = "the validator's message"): string {
  const names = paths.map((path) => `'${path}'`).join(', ');
  return `${summary} (${subject} is hidden because it may contain the encrypted value at ${names})`;
}

/** The paths that a class reads, by the names that a validator may use: the property or the path itself. */
function pathsByName(
  properties: ConfigClassDefinition<object>['properties'],
  view: DocumentView,
): ReadonlyMap<string, string> {
  if (properties === undefined) return new Map([...view.values.keys()].map((path) => [path, path]));
  const named = Object.entries(properties).map(([name, { path = name }]) => [name, path] as const);
  return new Map([...named, ...named.map(([, path]) => [path, path] as const)]);
}

/** The result comes from `paths`, never from the message: the keys inside a parsed secret are secret too. */
function leadingPath(message: string, paths: ReadonlyMap<string, string>): string | undefined {
  const [longest] = [...paths.keys()]
    .filter((name) => message.startsWith(name) && /[\s:.[]/.test(message.charAt(name.length)))
    .sort((a, b) => b.length - a.length);
  return longest === undefined ? undefined : paths.get(longest);
}

/** Ignores escapes, which differ between formats. The empty path is the whole document. */
function overlaps(one: string, other: string): boolean {
  const a = `${one.replaceAll('\\', '')}.`;
  const b = `${other.replaceAll('\\', '')}.`;
  return one === '' || other === '' || a.startsWith(b) || b.startsWith(a);
}

/** A rule that compares two properties can quote a secret under the path of the other property. */
function quotes(message: string, secret: string): boolean {
  const { length } = schemeOf(secret);
  // A truncated URL can end less than a fragment after its scheme.
  if (length > 0 && message.toLowerCase().includes(secret.slice(0, length + 1).toLowerCase())) return true;
  const rest = secret.slice(-Math.max(fragmentLength, secret.length - length));
  return [rest, ...passwordsIn(secret)].some((part) => sharesFragment(message, part));
}

function sharesFragment(message: string, secret: string): boolean {
  const text = message.toLowerCase();
  const length = Math.min(fragmentLength, secret.length);
  for (let start = 0; start + length <= secret.length; start += 1) {
    if (text.includes(secret.slice(start, start + length).toLowerCase())) return true;
  }
  return false;
}

function maskedView(view: DocumentView, paths: readonly string[]): DocumentView {
  const values = new Map(view.values);
  for (const path of paths) values.set(path, maskedValue(values.get(path) ?? null));
  return { ...view, values, tree: view.format === 'text' ? {} : mergeTrees({}, unflatten(values)) };
}

export function maskedValue(value: ConfigValue): ConfigValue {
  if (typeof value === 'string') return placeholderFor(value);
  if (Array.isArray(value)) return value.map(maskedValue);
  if (!isTree(value)) return value;
  return Object.fromEntries(Object.entries(value).map(([name, member]) => [name, maskedValue(member)]));
}

export function stringsIn(value: ConfigValue | undefined): readonly string[] {
  if (typeof value === 'string') return value === '' ? [] : [value];
  if (typeof value !== 'object' || value === null) return [];
  return Object.values(value).flatMap((member) => stringsIn(member as ConfigValue));
}
