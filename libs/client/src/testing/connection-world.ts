import { type ClientOptions, type ConclaveClient, createClient } from '../client.js';
import { FakeNetwork } from './fake-transport.js';
import { VirtualClock } from './virtual-clock.js';

export interface ConnectionWorld {
  readonly clock: VirtualClock;
  readonly network: FakeNetwork;
  readonly client: ConclaveClient;
  readonly states: readonly string[];
}

/** A client on a fake network, which tries the members in the order of their names. */
export function world(
  options: Partial<ClientOptions> = {},
  names: readonly string[] = ['a', 'b', 'c'],
): ConnectionWorld {
  const clock = new VirtualClock();
  const network = new FakeNetwork((ms, callback) => clock.setTimer(ms, callback));
  for (const name of names) network.add(name);
  const client = createClient({
    endpoints: names,
    clock,
    random: () => 0.25,
    transport: network.factory,
    ...options,
  });
  const states: string[] = [];
  client.connection$.subscribe((state) =>
    states.push(state.kind === 'connected' ? `connected ${state.endpoint}` : state.kind),
  );
  return { clock, network, client, states };
}
