import { currentPreloaded } from '../../config/model/preloaded.js';
import { envFileValues, filesIn } from '../../process/application-files.js';
import { validatedKey } from './private-service-parts.js';
import { type ConfigServiceLike } from './service-hooks.js';

/** Returns what a new process would read. Undefined until the schema has validated a release without the variable. */
export type Fallback = () => { readonly value: unknown } | undefined;

/**
 * Finds the value of a preloaded variable once its key is removed. The service cannot tell, because it has kept the
 * released value as its own. Undefined if only a restart can find it.
 */
export function fallbackOf(name: string, service: ConfigServiceLike | undefined): Fallback | undefined {
  const { internalConfig = {}, envFilePaths = [] } = service ?? {};
  // A `load` factory has computed it.
  if (name in internalConfig) return undefined;
  const read = filesIn('.');
  const file = envFilePaths.map((path) => envFileValues(read, path)).find((values) => name in values);
  const line = file?.[name];
  // The service does not show whether ConfigModule expands references, or has loaded the file at all.
  if (line?.includes('$') === true || Object.keys(file ?? {}).some((each) => !(each in process.env)))
    return undefined;
  if (!(validatedKey in internalConfig)) return () => ({ value: line });
  const defaults = currentPreloaded()?.defaults?.();
  // The preload validates with `.env`.
  if (defaults === undefined || line !== envFileValues(read)[name]) return undefined;
  return () => (defaults.has(name) ? { value: defaults.get(name) } : undefined);
}
