import { formatUserAgent } from '@conclave/protocol';
import { describe, expect, it } from 'vitest';
import { nobody, userCaller } from '../../auth/caller.js';
import { type ClientConnection, type RequestCaller } from '../method.js';
import { ClientList } from './client-list.js';

const hour = 3_600_000;
const sdk = (client: string): string => formatUserAgent('conclave-node/0.1.0', { app: 'shop', client });

function request(connection: ClientConnection, rest: Partial<RequestCaller> = {}): RequestCaller {
  const defaults = { token: undefined, requireLeader: false, onCancel: undefined, caller: nobody };
  return { ...defaults, address: '10.0.0.1', program: 'grpc-go/1.71.1', connection, ...rest };
}

const connected = (): { isClosed: boolean } => ({ isClosed: false });

describe('the list of clients', () => {
  it('has one entry for a program, whatever its connections, and none for the member itself', () => {
    const list = new ClientList(0);
    const own = sdk('own');
    list.letIn(request(connected()));
    list.letIn(request(connected()));
    list.letIn(request(connected(), { address: '::ffff:10.0.0.1' }));
    list.letIn(request(connected(), { address: '10.0.0.2' }));
    list.letIn(request(connected(), { program: own }));
    list.letIn(request(connected(), { program: own, address: '10.0.0.3' }));
    list.letIn(request(connected(), { program: sdk('other') }));
    list.letIn(request(connected(), { isOwn: true, program: 'center' }));
    list.letIn({ caller: nobody });
    expect(
      [...list.all()].map(({ address, program, connections }) => [address, program, connections.size]),
    ).toEqual([
      ['10.0.0.1', 'grpc-go/1.71.1', 3],
      ['10.0.0.2', 'grpc-go/1.71.1', 1],
      ['10.0.0.3', own, 2],
      ['10.0.0.1', sdk('other'), 1],
    ]);
  });

  it('a request without a connection is no request of the client before', () => {
    const list = new ClientList(0);
    const connection = connected();
    list.letIn(request(connection));
    connection.isClosed = true;
    list.tick(hour);
    list.letIn({ caller: userCaller('a', 1) });
    expect([...list.all()].map(({ login, seenAt }) => [login.caller, seenAt])).toEqual([[nobody, 0]]);
  });

  it('lists each client behind a proxy with its own login, from its first request', () => {
    const list = new ClientList(0);
    const connection = connected();
    const ann = userCaller('ann', 1);
    list.letIn(request(connection, { program: 'a' }));
    list.letIn(request(connection, { program: 'b', caller: ann }));
    list.letIn(request(connection, { program: 'c' }));
    list.letIn(request(connection, { program: 'a', caller: userCaller('bob', 1) }));
    expect([...list.all()].map(({ program, login }) => [program, login.caller.name])).toEqual([
      ['a', 'bob'],
      ['b', 'ann'],
      ['c', ''],
    ]);
  });

  it('counts the connection of a proxy once for each of its many clients', () => {
    const list = new ClientList(0);
    const connection = connected();
    const programs = Array.from({ length: 3_000 }, (_, number) => sdk(`${number}`));
    for (const program of [...programs, ...programs]) list.letIn(request(connection, { program }));
    expect([...list.all()].map(({ connections }) => connections.size)).toEqual(programs.map(() => 1));
  });

  it('lists a client again that was dropped while it was connected', () => {
    const list = new ClientList(0, 1);
    const connection = connected();
    for (const program of ['a', 'b', 'a']) {
      list.letIn(request(connection, { program }));
      expect([...list.all()].map((client) => client.program)).toEqual([program]);
    }
  });

  it('a program is seen as long as it is connected, and leaves the list a day later', () => {
    const list = new ClientList(0);
    const connection = connected();
    list.letIn(request(connection));
    list.tick(30 * hour);
    expect(list.size).toBe(1);
    connection.isClosed = true;
    list.tick(54 * hour - 1);
    expect([...list.all()].map(({ seenAt }) => seenAt)).toEqual([30 * hour]);
    list.tick(54 * hour + 10_000);
    expect(list.size).toBe(0);
    // The program comes back on a connection that was known.
    connection.isClosed = false;
    list.letIn(request(connection));
    expect(list.size).toBe(1);
  });

  it('is bounded: those that were unseen for longest go first', () => {
    const list = new ClientList(0, 20);
    for (let number = 0; number < 100; number++) {
      list.tick(number);
      list.letIn(request({ isClosed: true }, { address: `host-${number}` }));
    }
    const addresses = [...list.all()].map(({ address }) => address);
    expect(addresses.length).toBeLessThanOrEqual(20);
    expect(addresses.length).toBeGreaterThanOrEqual(18);
    expect(addresses.at(-1)).toBe('host-99');
    expect(addresses[0]).toBe(`host-${100 - addresses.length}`);
  });

  it('a login covers all connections of a client with an id, and only its own of others', () => {
    const list = new ClientList(0);
    const shop = userCaller('shop', 7);
    const logins = (program: string): string[] => {
      const [first, second] = [connected(), connected()];
      list.letIn(request(first, { program, caller: shop }));
      list.letIn(request(second, { program }));
      const client = [...list.all()].find((each) => each.program === program);
      return [...client!.connections].map(({ login }) => login.caller.name);
    };
    expect(logins(sdk('own'))).toEqual(['shop', 'shop']);
    expect(logins('grpc-go/1.71.1')).toEqual(['shop', '']);
  });
});
