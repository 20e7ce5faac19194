import { type ConclaveClient } from '../../client.js';
import { type ConfigClassRef } from '../../config/model/config-class.js';
import { type ConfigRef } from '../../config/serving/config-ref.js';

export type LoadedRefs = ReadonlyMap<ConfigClassRef<object>, ConfigRef<object>>;

/** Loads all refs at once, so that a failed start reports every problem of the configuration. */
export async function refsOf(
  client: ConclaveClient,
  classes: readonly ConfigClassRef<object>[],
): Promise<LoadedRefs> {
  const results = await Promise.allSettled(
    classes.map(async (configClass) => [configClass, await client.config.ref(configClass)] as const),
  );
  const errors = results.filter((one) => one.status === 'rejected').map((one) => one.reason as Error);
  if (errors.length === 1) throw errors[0];
  if (errors.length > 1) throw new AggregateError(errors, errors.map((error) => error.message).join('\n'));
  return new Map(results.filter((one) => one.status === 'fulfilled').map((one) => one.value));
}
