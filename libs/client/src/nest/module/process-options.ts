import { type Connect, hostOf } from '../../client.js';
import { internal, type ProcessWiring } from '../../config/model/config-options.js';
import { localStartOf } from '../../local-start.js';
import { type ConclaveModuleOptions } from './options.js';

/** The key of the store that replaces the network. */
export const connector = Symbol('connector');

export interface ProcessOptions extends ConclaveModuleOptions {
  readonly [connector]?: Connect;
  readonly [internal]?: ProcessWiring;
}

/**
 * Adds the options of a start without a URL, which decorators and health checks need too.
 *
 * @param user a loader leaves the warning to the connection.
 * @throws InvalidArgumentError
 */
export function withProcessOptions(
  given: ConclaveModuleOptions,
  user: 'connection' | 'loader',
): ProcessOptions {
  if (given.clientFactory !== undefined) return given;
  const local = localStartOf({ ...given, config: given }, (warning) => {
    if (user === 'connection') hostOf(given).warn(warning);
  });
  return local === undefined
    ? given
    : { ...given, ...local.client, ...local.config, [connector]: local.connect };
}
