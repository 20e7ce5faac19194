import { coordinationLogOf } from '../../concurrency/coordination-log.js';
import { checkScopeOptions, type MigrationOptions } from '../../concurrency/scopes.js';
import { addToMethod } from '../methods/wrapped-method.js';
import { type Connections } from './connections.js';
import { registerFeature } from './explorer.js';
import { type ConclaveModuleOptions } from './options.js';
import { defaultConnection } from './tokens.js';

type Folder = 'locks' | 'elections' | 'schedules';

/** The entry of a name in the connection's `scopes` option. */
export function scopingOf(options: ConclaveModuleOptions, folder: Folder, name: string): MigrationOptions {
  const named = folder === 'schedules' ? undefined : options.scopes?.[folder];
  return (named !== undefined && Object.hasOwn(named, name) ? named[name] : undefined) ?? {};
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
 * @throws InvalidArgumentError for an unknown connection, an empty name, or a scope that it cannot use.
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

type Declaration = readonly [connection: string, folder: Folder, name: string, own: MigrationOptions];

const key = Symbol.for('@conclave/client/nest/declared-names');

/** Declares the name in a decorator when the application starts. */
export function declareAtStartup(
  method: object,
  connection: string | undefined,
  folder: Folder,
  name: string,
  own: MigrationOptions,
): void {
  addToMethod<Declaration>(key, [connection ?? defaultConnection, folder, name, own], method);
}

registerFeature<readonly Declaration[]>({
  key,
  bind: ({ metadata, connections }) => {
    // An unknown connection or an empty name fails the call of the method, not the startup.
    for (const [connection, folder, name, own] of metadata)
      if (connections.has(connection) && name !== '') declareName(connections, connection, folder, name, own);
  },
});
