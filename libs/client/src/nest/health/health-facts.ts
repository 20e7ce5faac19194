import { firstValueFrom } from 'rxjs';
import { settledWithin } from '../../base/cancellation.js';
import { type ConnectionState } from '../../base/connection-state.js';
import { isConclaveError } from '../../base/errors.js';
import { definitionOf } from '../../config/model/config-class.js';
import { type ConfigFreshness, type NamespaceStatus } from '../../config/model/document-view.js';
import { type Connections, type NamedConnection } from '../module/connections.js';
import { clockOf } from '../module/started-client.js';
import { applicationOf } from '../shutdown/application.js';

/** The facts that decide the health of one connection. */
export interface HealthFacts {
  readonly connection: ConnectionState;
  /** The status of the configuration, keyed by namespace or by the prefix of plain keys. */
  readonly config: ReadonlyMap<string, NamespaceStatus>;
  /** Elections in which this process still acts as the leader although its deadline has passed. */
  readonly overdueLeaders: readonly string[];
  /** Milliseconds since the Unix epoch. */
  readonly now: number;
}

/** Collects the facts. Without a connection it waits up to `limitMs` for one. */
export async function healthFacts(
  connections: Connections,
  name: string,
  limitMs: number,
): Promise<HealthFacts> {
  const client = connections.client(name);
  const options = connections.options(name);
  const clock = clockOf(options);
  const newest = (): Promise<ConnectionState> => firstValueFrom(client.connection$, { defaultValue: closed });
  const { kind } = await newest();
  if (kind === 'idle' || kind === 'connecting') await settledWithin(clock, limitMs, client.ready());
  const namespaces = await namespaceStatuses({ name, client, options });
  const { roles } = applicationOf(connections);
  return {
    connection: namespaces === undefined ? closed : await newest(),
    config: new Map([...(namespaces ?? []), ...plainKeys(connections, name)]),
    overdueLeaders: roles.overdue(name),
    now: clock.wall(),
  };
}

const closed: ConnectionState = { kind: 'closed' };

/** Undefined once the client has begun to close. */
export async function namespaceStatuses({
  client,
  options,
}: NamedConnection): Promise<ReadonlyMap<string, NamespaceStatus> | undefined> {
  if (options.app === undefined) return new Map();
  try {
    return await firstValueFrom(client.config.status$);
  } catch (error) {
    if (isConclaveError(error) && error.code === 'closed') return undefined;
    throw error;
  }
}

function plainKeys(connections: Connections, name: string): [string, NamespaceStatus][] {
  return connections.configs.all().flatMap(({ name: of, configClass, ref }): [string, NamespaceStatus][] => {
    const { keys } = definitionOf(configClass);
    if (of !== name || keys === undefined) return [];
    return [[keys, { release: '', state: 'applied', freshness: ref.freshness }]];
  });
}

/** The age of the values in milliseconds. Undefined when they are up to date, or pinned by an operator. */
export function ageOf(freshness: ConfigFreshness, now: number): number | undefined {
  switch (freshness.kind) {
    case 'live':
    case 'pinned':
      return undefined;
    case 'stale':
      return now - freshness.since;
    case 'cached':
      return now - freshness.savedAt;
  }
}
