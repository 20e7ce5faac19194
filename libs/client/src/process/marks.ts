import { createHash } from 'node:crypto';

export type Environment = Record<string, string | undefined>;

const marksVariable = 'CONCLAVE_PRELOADED';
const ignoredVariable = 'CONCLAVE_IGNORED_URL';

interface Marks {
  /** The folder that relative paths in the settings refer to. */
  readonly root: string;
  /** A short hash of each value, which shows whether the parent has passed on another one on purpose. */
  readonly values: Readonly<Record<string, string>>;
}

/** Sets variables, and marks them so that a child process replaces them with those of its own release. */
export function setMarked(
  environment: Environment,
  variables: ReadonlyMap<string, string>,
  root: string,
): void {
  for (const [name, value] of variables) environment[name] = value;
  const values = Object.fromEntries([...variables].map(([name, value]) => [name, hashOf(value)]));
  environment[marksVariable] = JSON.stringify({ root, values } satisfies Marks);
}

/** Removes the variables that a parent's preload has set. Returns the parent's folder. */
export function removeInherited(environment: Environment): string | undefined {
  const { root, values = {} } = marksIn(environment[marksVariable]);
  Reflect.deleteProperty(environment, marksVariable);
  for (const [name, hash] of Object.entries(values))
    if (hashOf(environment[name] ?? '') === hash) Reflect.deleteProperty(environment, name);
  return typeof root === 'string' ? root : undefined;
}

/** True when the variable has the value that a preload has given it. */
export function isReleased(environment: Readonly<Environment>, name: string): boolean {
  return marksIn(environment[marksVariable]).values?.[name] === hashOf(environment[name] ?? '');
}

/**
 * Hides the current `CONCLAVE_URL` from the clients of a test and of its children. The variable stays, or a `.env`
 * file could set it again. The test can still set the URL of its own server.
 */
export function ignoreUrl(environment: Environment): void {
  const url = environment['CONCLAVE_URL']?.trim();
  // A test runner's worker has the URL that the test's setup has chosen.
  if (url) environment[ignoredVariable] ??= hashOf(url);
}

export function stopIgnoringUrl(environment: Environment): void {
  Reflect.deleteProperty(environment, ignoredVariable);
}

/** Whether the current `CONCLAVE_URL` is the hidden one. Undefined unless a test's preload has hidden one. */
export function isHiddenUrl(environment: Readonly<Environment>): boolean | undefined {
  const { [ignoredVariable]: ignored, CONCLAVE_URL: url = '' } = environment;
  return ignored === undefined ? undefined : ignored === hashOf(url.trim());
}

/** True when a parent's preload has passed on its released variables. */
export function hasInherited(environment: Readonly<Environment>): boolean {
  return environment[marksVariable] !== undefined;
}

function marksIn(text = '{}'): Partial<Marks> {
  try {
    const { root, values } = JSON.parse(text) as Marks;
    return { root, values: { ...values } };
  } catch {
    return {};
  }
}

function hashOf(value: string): string {
  return createHash('sha256').update(value).digest('hex').slice(0, 6);
}
