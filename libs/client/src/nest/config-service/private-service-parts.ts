import { missingMembers, requirePrivateParts } from '../../base/private-parts.js';
import { type ConfigServiceLike, ownReader } from './service-hooks.js';

export const nestConfig = '@nestjs/config';

/** The member of a service's shared object that holds the result of ConfigModule's validation. */
export const validatedKey = '_PROCESS_ENV_VALIDATED';

type ServiceClass = new (shared: object) => ConfigServiceLike;

/** @throws InvalidArgumentError if the services of an application cannot be recognized. */
export function requireSharedObject(ConfigService: ServiceClass): void {
  const shared = {};
  const missing = new ConfigService(shared).internalConfig === shared ? [] : ['internalConfig'];
  requirePrivateParts(nestConfig, missing, 'ConfigService would not show released values');
}

/** @throws InvalidArgumentError if the type of a live variable, or its value after a removal, cannot be found. */
export function requireVariableParts(ConfigService: ServiceClass): void {
  const findsProbe = (shared: object): boolean => ownReader(new ConfigService(shared))('probe') === true;
  const service = new ConfigService({});
  const missing = [
    // A test's replacement of `get` finds neither.
    ...(findsProbe({ probe: true }) && !findsProbe({ [validatedKey]: { probe: true } })
      ? [validatedKey]
      : []),
    // The first versions of the peer range have neither.
    ...('setEnvFilePaths' in service ? missingMembers(service, 'envFilePaths') : []),
  ];
  requirePrivateParts(nestConfig, missing, 'live variables could get wrong values');
}
