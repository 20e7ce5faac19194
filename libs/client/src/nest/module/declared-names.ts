import { type MigrationOptions } from '../../concurrency/claims/scopes.js';
import { addToMethod } from '../methods/wrapped-method.js';
import { registerFeature } from './explorer.js';
import { declareName, type Folder } from './named-scopes.js';
import { defaultConnection } from './tokens.js';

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
  worksLazily: true,
  bind: ({ metadata, connections }) => {
    // An unknown connection or an empty name fails the call of the method, not the startup.
    for (const [connection, folder, name, own] of metadata)
      if (connections.has(connection) && name !== '') declareName(connections, connection, folder, name, own);
  },
});
