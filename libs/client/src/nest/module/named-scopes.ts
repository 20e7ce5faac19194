import { InvalidArgumentError } from '../../base/errors.js';
import { coordinationLogOf } from '../../concurrency/claims/coordination-log.js';
import { checkScopeOptions, type MigrationOptions } from '../../concurrency/claims/scopes.js';
import { type Connections } from './connections.js';
import { type ConclaveModuleOptions } from './options.js';

export type Folder = 'locks' | 'elections' | 'schedules';

/** The entry of a name in the connection's `scopes` option. */
export function scopingOf(options: ConclaveModuleOptions, folder: Folder, name: string): MigrationOptions {
  const named = folder === 'schedules' ? undefined : options.scopes?.[folder];
  return (named !== undefined && Object.hasOwn(named, name) ? named[name] : undefined) ?? {};
}

/**
 * The entry for names that are locked together. Locking one of them in another scope would not exclude its other users.
 *
 * @throws InvalidArgumentError when the `scopes` option gives them different scopes.
 */
export function commonScopingOf(
  options: ConclaveModuleOptions,
  [first, ...further]: readonly [string, ...string[]],
  own: MigrationOptions & { readonly raw?: boolean },
): MigrationOptions {
  const effective = (name: string): string => {
    const { scope = options.scope ?? 'global', migrateFrom = options.migrateFrom ?? scope } = {
      ...scopingOf(options, 'locks', name),
      ...own,
    };
    return `${scope} ${migrateFrom}`;
  };
  const other = further.find((name) => effective(name) !== effective(first));
  if (other === undefined || own.raw === true) return scopingOf(options, 'locks', first);
  throw new InvalidArgumentError(
    `locks '${first}' and '${other}' cannot be acquired together, because their scope or migrateFrom differs; give them the same entry in the module option scopes`,
  );
}

/** Picks `scope` and `migrateFrom` from a decorator's options. @throws InvalidArgumentError for bad values. */
export function scopeOptionsIn(options: MigrationOptions): MigrationOptions {
  checkScopeOptions(options);
  const { scope, migrateFrom } = options;
  return { ...(scope === undefined ? {} : { scope }), ...(migrateFrom === undefined ? {} : { migrateFrom }) };
}

/**
 * Adds a fixed name to the instance report, so that the center can propose its permission before the first
 * use. Returns the scope options of the name.
 *
 * @throws InvalidArgumentError for an unknown connection, an empty name, or a scope that is missing or unusable.
 */
export function declareName(
  connections: Connections,
  connection: string,
  folder: Folder,
  name: string,
  own: MigrationOptions = {},
): MigrationOptions {
  const scoping = { ...scopingOf(connections.options(connection), folder, name), ...own };
  coordinationLogOf(connections.client(connection))?.declare(folder, name, scoping);
  return scoping;
}

/**
 * Checks that a lock with a computed name has a scope. If the `scopes` option has one for some locks, only the call
 * can tell.
 *
 * @throws InvalidArgumentError
 */
export function checkComputedLock(
  connections: Connections,
  connection: string,
  method: string,
  own: MigrationOptions & { readonly raw?: boolean },
): void {
  const scopes = coordinationLogOf(connections.client(connection))?.scopes;
  const named = Object.values(connections.options(connection).scopes?.locks ?? {});
  const isChosen =
    own.raw === true || [own, scopes?.settings, ...named].some((each) => each?.scope !== undefined);
  if (!isChosen) scopes?.defaultScope(`the lock of ${method}`);
}
