import { firstValueFrom } from 'rxjs';
import { ConfigInvalidError, ConfigUnavailableError } from '../../base/errors.js';
import { type ConclaveClient } from '../../client.js';
import { namespaceName, shownName } from '../../config/model/config-options.js';
import { type ConclaveModuleOptions } from '../module/options.js';

/** The error of a start for which a requested namespace has no document. */
export async function missingNamespaceError(
  { config }: ConclaveClient,
  namespace: string,
  { start, cache }: Pick<ConclaveModuleOptions, 'start' | 'cache'>,
): Promise<Error> {
  const { identity } = config;
  const name = identity === undefined ? namespace : shownName(identity, namespaceName(identity, namespace));
  const { state, error } = (await firstValueFrom(config.status$)).get(name) ?? {};
  if (state === 'rejected') return new ConfigInvalidError(name, 0n, [error ?? 'it is invalid']);
  const noCache = cache === false ? 'there is no cache' : 'the cache does not have it';
  const fallback = start?.mode === 'require-live' ? 'start.mode is require-live' : noCache;
  return new ConfigUnavailableError(
    `the configuration '${name}' could not be read for ConfigService (${error ?? 'no response in time'}), and ${fallback}; ` +
      "check the connection, or set start.mode to 'defaults' to start with the application's own values",
  );
}
