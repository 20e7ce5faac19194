import { type MigrationOptions } from '../../concurrency/claims/scopes.js';
import { addToMethod } from '../methods/wrapped-method.js';
import { type Connections } from './connections.js';
import { registerFeature } from './explorer.js';
import { checkComputedLock, declareName, type Folder } from './named-scopes.js';
import { defaultConnection } from './tokens.js';

/** Stands for the names that a function of the method's arguments returns. */
export const computedName = null;

type Name = string | typeof computedName;
type Declaration = readonly [connection: string, folder: Folder, name: Name, own: MigrationOptions];

const key = Symbol.for('@conclave/client/nest/declared-names');

/** Declares the name in a decorator, and checks its scope, when the application starts. */
export function declareAtStartup(
  method: object,
  connection: string | undefined,
  folder: Folder,
  name: Name,
  own: MigrationOptions,
): void {
  addToMethod<Declaration>(key, [connection ?? defaultConnection, folder, name, own], method);
}

registerFeature<readonly Declaration[]>({
  key,
  bind: ({ metadata, connections, instance, methodName }) =>
    declareAll(metadata, connections, `${instance.constructor.name}.${methodName}`),
  bindPerRequest: declareAll,
});

function declareAll(declarations: readonly Declaration[], connections: Connections, method: string): void {
  for (const [connection, folder, name, own] of declarations) {
    // An unknown connection or an empty name fails the call of the method, not the startup.
    if (!connections.has(connection) || name === '') continue;
    if (name === computedName) checkComputedLock(connections, connection, method, own);
    else declareName(connections, connection, folder, name, own);
  }
}
