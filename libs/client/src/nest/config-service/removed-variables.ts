import { currentPreloaded } from '../../config/model/preloaded.js';
import { envFileValues, filesIn } from '../../process/application-files.js';
import { dotenvPath, dotenvValues } from '../../process/dotenv-files.js';
import { observedEnvFiles, type RootCall } from './root-calls.js';

/** Returns what a new process would read. Undefined until the schema has validated a release without the variable. */
export type Fallback = () => { readonly value: unknown } | undefined;

/**
 * Finds the value of a preloaded variable once its key is removed. The service cannot tell, because it has kept the
 * released value as its own. Undefined if only a restart can find it.
 */
export function fallbackOf(name: string, calls: readonly RootCall[]): Fallback | undefined {
  const found = fileValueOf(name, calls);
  if (found === undefined) return undefined;
  if (!calls.some(({ validates }) => validates)) return () => found;
  const defaults = currentPreloaded()?.defaults();
  // The preload validates with `.env`.
  if (defaults === undefined || found.value !== envFileValues(filesIn('.'))[name]) return undefined;
  return () => (defaults.has(name) ? { value: defaults.get(name) } : undefined);
}

/** The value that a new process would load from its env files, which may be none. Undefined if that is uncertain. */
function fileValueOf(
  name: string,
  calls: readonly RootCall[],
): { readonly value: string | undefined } | undefined {
  if (!calls.every(({ usesDotenvValues }) => usesDotenvValues)) return undefined;
  const valueIn = (paths: readonly string[]): string[] =>
    paths.flatMap((path) => dotenvValues(path).get(name) ?? []).slice(0, 1);
  try {
    const [value, ...others] = new Set(calls.flatMap(({ envFiles }) => valueIn(envFiles)));
    // Other code shares the environment, such as `import 'dotenv/config'` or a `forRoot` that is called for its effect.
    const isDisputed = [dotenvPath('.env'), ...observedEnvFiles]
      .filter((path) => !calls.some(({ envFiles }) => envFiles.includes(path)))
      .some((path) => valueIn([path]).some((each) => each !== value));
    // With `$`, the value may refer to other variables.
    return others.length > 0 || isDisputed || value?.includes('$') === true ? undefined : { value };
  } catch {
    // dotenv skips a malformed line, and may find the variable in the others.
    return undefined;
  }
}
