import { registerFeature } from '../module/explorer.js';
import { addToMethod } from '../methods/wrapped-method.js';
import { declareName } from '../module/named-scopes.js';
import { defaultConnection } from '../module/tokens.js';
import { applicationOf } from '../shutdown/application.js';

/** The election that a decorator names. */
export interface NamedElection {
  readonly election: string;
  readonly connection: string | undefined;
}

const key = Symbol.for('@conclave/client/nest/elections');

/** Makes the application take part in the election of a decorated method. */
export function joinElection(named: NamedElection, method: object): void {
  addToMethod(key, named, method);
}

registerFeature<readonly NamedElection[]>({
  key,
  bind: ({ metadata, connections }) => {
    const { roles } = applicationOf(connections);
    for (const { election, connection } of metadata) roles.join(election, connection);
  },
  // The first call joins the election, but a missing scope must fail the start.
  bindPerRequest: (metadata, connections) => {
    for (const { election, connection = defaultConnection } of metadata)
      if (connections.has(connection)) declareName(connections, connection, 'elections', election);
  },
});
