import { checkOptionNames, type Names, namesOf, type Remedies } from '../../base/unknown-options.js';
import { configNames, connectionNames, migrationNames } from '../../option-names.js';
import { type ConclaveModuleOptions, type ConnectionChoice } from './options.js';
import { defaultConnection } from './tokens.js';
import { InvalidArgumentError } from '../../base/errors.js';

export const moduleNames = namesOf<ConclaveModuleOptions>()({
  ...connectionNames,
  ...configNames,
  name: true,
  isGlobal: true,
  background: true,
  shutdown: { drain: true },
  elections: { ttl: true, cooldown: true, releaseOnExit: true, advertiseUrl: true },
  scopes: { locks: { '*': migrationNames }, elections: { '*': migrationNames } },
  configService: { namespaces: true },
  metrics: { registry: true },
  clientFactory: true,
});

export const choiceNames = namesOf<ConnectionChoice>()({ connection: true });

const nameRemedy: Remedies = { name: "use 'connection' to select a connection" };

/** @throws InvalidArgumentError for an unknown option. */
export function checkOptions(place: string, options: unknown, names: Names, remedies = nameRemedy): void {
  checkOptionNames(place, options, names, remedies);
}

export function chosenConnection(options: ConnectionChoice): string {
  return options.connection ?? defaultConnection;
}

/**
 * @param key a decorator's second argument, which is a context object for standard decorators.
 * @throws InvalidArgumentError
 */
export function rejectStandardDecorator(decorator: string, key: unknown): void {
  if (typeof key !== 'object' || key === null) return;
  throw new InvalidArgumentError(
    `${decorator} was compiled as a standard decorator, which NestJS does not support; set "experimentalDecorators": true in a tsconfig.json that includes this file, or "legacyDecorator": true for SWC`,
  );
}
