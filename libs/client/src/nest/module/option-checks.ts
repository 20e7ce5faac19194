import { type Names, namesOf, OptionWarnings, type Remedies } from '../../base/unknown-options.js';
import { configNames, connectionNames, migrationNames } from '../../option-names.js';
import { toLog } from './logger.js';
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
  liveVariables: true,
  localCoordination: true,
  clientFactory: true,
});

export const choiceNames = namesOf<ConnectionChoice>()({ connection: true });

/** Decorators run before any connection exists, so their warnings go to Nest's logger. */
export const nestOptionWarnings = new OptionWarnings(toLog);

const nameRemedy: Remedies = { name: "use 'connection' to select a connection" };

export function checkOptions(place: string, options: unknown, names: Names, remedies = nameRemedy): void {
  nestOptionWarnings.check(place, options, names, remedies);
}

/**
 * The connection that the options select. Call it before {@link checkOptions}, which would only warn.
 *
 * @throws InvalidArgumentError for the option `name`, because ignoring it would select another cluster.
 */
export function chosenConnection(place: string, options: ConnectionChoice): string {
  rejectNameOption(place, options, "rename it to 'connection'");
  return options.connection ?? defaultConnection;
}

/** @throws InvalidArgumentError if the options have a `name`, with which `forRoot` names a connection. */
export function rejectNameOption(place: string, options: object, remedy: string): void {
  if (Reflect.get(options, 'name') !== undefined)
    throw new InvalidArgumentError(`${place} has no option 'name'; ${remedy}`);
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
