import { createHash } from 'node:crypto';

export type Environment = Record<string, string | undefined>;

const marksVariable = 'CONCLAVE_PRELOADED';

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
