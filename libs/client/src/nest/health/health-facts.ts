import { firstValueFrom } from 'rxjs';
import { settledWithin } from '../../base/cancellation.js';
import { type ConnectionState } from '../../base/connection-state.js';
import { definitionOf } from '../../config/model/config-class.js';
import { type ConfigFreshness, type NamespaceStatus } from '../../config/model/document-view.js';
import { type Connections } from '../module/connections.js';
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
  const namespaces = options.app === undefined ? noStatuses : await firstValueFrom(client.config.status$);
  const { roles } = applicationOf(connections);
  return {
    connection: await newest(),
    config: new Map([...namespaces, ...plainKeys(connections, name)]),
    overdueLeaders: roles.overdue(name),
    now: clock.wall(),
  };
}

const closed: ConnectionState = { kind: 'closed' };
const noStatuses: ReadonlyMap<string, NamespaceStatus> = new Map();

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
