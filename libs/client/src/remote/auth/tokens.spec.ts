import { etcdserverpb as pb, GrpcStatus, protocolErrors, type ProtocolErrorName } from '@conclave/protocol';
import { describe, expect, it } from 'vitest';
import { type ClientWarning } from '../../base/host.js';
import { TransportError, type TransportFactory, type UnaryOptions } from '../../base/transport.js';
import { type ClientOptions, createClient } from '../../client.js';
import { FakeNetwork } from '../../testing/fake-transport.js';
import { outcomeOf } from '../../testing/outcome.js';
import { VirtualClock } from '../../testing/virtual-clock.js';

const refusal = (name: ProtocolErrorName) =>
  Promise.reject<Uint8Array>(
    new TransportError(protocolErrors[name].code, protocolErrors[name].message, true),
  );

const header = { cluster_id: 1n, member_id: 1n, revision: 10n, raft_term: 3n };
const done = () => Promise.resolve(pb.PutResponse.encode({ header, prev_kv: undefined }).finish());

/** A member with authentication: it knows users, passwords and the valid tokens. */
class Doorkeeper {
  readonly passwords = new Map([['app', 'one']]);
  readonly valid = new Set<string>();
  readonly logins: string[] = [];
  isEnabled = true;
  isUnknown = false;
  /** When set, the member refuses even a token that it has just issued. */
  refusesAll: ProtocolErrorName | undefined;
  issued = 0;

  answer = (path: string, request: Uint8Array, { metadata }: UnaryOptions): Promise<Uint8Array> => {
    if (path.endsWith('/Authenticate')) return this.logIn(pb.AuthenticateRequest.decode(request));
    if (!this.isEnabled) return done();
    const { token } = metadata;
    if (token === undefined) return refusal('UserEmpty');
    if (this.refusesAll !== undefined) return refusal(this.refusesAll);
    return this.valid.has(token) ? done() : refusal('InvalidAuthToken');
  };

  private logIn({ name, password }: pb.AuthenticateRequest): Promise<Uint8Array> {
    this.logins.push(password);
    if (this.isUnknown)
      return Promise.reject(new TransportError(GrpcStatus.Unimplemented, 'unknown service', true));
    if (!this.isEnabled) return refusal('AuthNotEnabled');
    if (this.passwords.get(name) !== password) return refusal('AuthFailed');
    this.issued += 1;
    const token = `t${this.issued}`;
    this.valid.add(token);
    return Promise.resolve(pb.AuthenticateResponse.encode({ header, token }).finish());
  }
}

/** The members have loopback addresses, where nobody else can read passwords. */
const here = 'localhost';

function world(options: Partial<ClientOptions> = {}) {
  const clock = new VirtualClock();
  const network = new FakeNetwork((ms, callback) => clock.setTimer(ms, callback));
  const door = new Doorkeeper();
  network.add(here, { answer: door.answer });
  const warnings: ClientWarning[] = [];
  const client = createClient({
    endpoints: [here],
    clock,
    random: () => 0.25,
    transport: network.factory,
    auth: { username: 'app', password: 'one' },
    onWarning: (warning) => warnings.push(warning),
    ...options,
  });
  const puts = () => network.calls.filter((call) => call.path.endsWith('/Put'));
  return { clock, network, door, client, warnings, puts };
}

describe('tokens', () => {
  it('logs in when it is connected, once for all calls, and sends the token with each call and stream', async () => {
    const { clock, network, door, client, puts } = world();
    await client.ready();
    expect(door.logins).toEqual(['one']);
    await Promise.all([client.kv.put('a', '1'), client.kv.put('b', '2'), client.kv.get('c')]);
    expect(door.logins).toEqual(['one']);
    expect(puts().map((call) => call.metadata)).toMatchObject([{ token: 't1' }, { token: 't1' }]);
    client.watch.events('k', { fromRevision: 5n, trackKeys: false }).subscribe();
    await clock.settle();
    expect(network.streams[0]?.metadata).toMatchObject({ token: 't1', hasleader: 'true' });
    const login = network.calls.find((call) => call.path.endsWith('/Authenticate'));
    expect(login?.metadata).not.toHaveProperty('token');
  });

  it.each([
    ['one', ['one']],
    ['one\n', ['one', 'one\n']],
  ])('logs in with a password from a file when the stored password is %j', async (stored, logins) => {
    const { door, client } = world({ auth: { username: 'app', password: 'one\n' } });
    door.passwords.set('app', stored);
    await client.kv.put('a', '1');
    expect(door.logins).toEqual(logins);
  });

  it('sends a token from a file without its line ending', async () => {
    const { door, client, puts } = world({ auth: { token: () => Promise.resolve('given\r\n') } });
    door.valid.add('given');
    await client.kv.put('a', '1');
    expect(puts()[0]?.metadata).toMatchObject({ token: 'given' });
  });

  it('renews an expired token once for all calls together, and sends refused writes again', async () => {
    const { door, client } = world();
    await client.kv.put('a', '1');
    door.valid.clear();
    const results = await Promise.all(Array.from({ length: 20 }, () => client.kv.put('a', '2')));
    expect(results).toHaveLength(20);
    expect(door.logins).toHaveLength(2);
  });

  it('gives up, without a loop, when a token that was just issued is refused', async () => {
    const { clock, door, client, puts } = world();
    door.refusesAll = 'InvalidAuthToken';
    const put = outcomeOf(client.kv.put('a', '1'));
    await clock.advance(10_000);
    expect(put.error).toMatchObject({ code: 'unauthorized', reason: 'InvalidAuthToken', retryable: false });
    expect(door.logins).toHaveLength(1);
    expect(puts()).toHaveLength(1);
  });

  it('renews a token that has expired before any call used it', async () => {
    const { clock, door, client } = world();
    await client.ready();
    await clock.advance(2_000);
    expect(door.logins).toHaveLength(1);
    door.valid.clear();
    await client.kv.put('a', '1');
    expect(door.logins).toHaveLength(2);
  });

  it('retries a write while users or roles keep changing', async () => {
    const { clock, door, client } = world();
    await client.kv.put('a', '1');
    door.refusesAll = 'AuthOldRevision';
    const put = outcomeOf(client.kv.put('a', '2'));
    await clock.advance(500);
    expect(door.logins.length).toBeGreaterThan(3);
    door.refusesAll = undefined;
    await clock.advance(2_000);
    expect(put.error).toBeUndefined();
    expect(put.value).toBeDefined();
  });

  it('does not blame the credentials when those changes outlast the call', async () => {
    const { clock, door, client } = world();
    await client.kv.put('a', '1');
    door.refusesAll = 'AuthOldRevision';
    const put = outcomeOf(client.kv.put('a', '2'));
    await clock.advance(60_000);
    expect(put.error).toMatchObject({ code: 'unavailable', reason: 'AuthOldRevision', retryable: true });
    expect(door.logins.length).toBeLessThan(30);
  });

  it('a wrong password fails every call, and is offered again only after a pause', async () => {
    const { clock, door, client } = world({ auth: { username: 'app', password: 'wrong' } });
    const failed = async () => {
      const call = outcomeOf(client.kv.put('a', '1'));
      await clock.settle();
      return call.error;
    };
    expect(await failed()).toMatchObject({ code: 'unauthorized', reason: 'AuthFailed', endpoint: here });
    expect(await failed()).toMatchObject({ message: expect.stringContaining('auth.password') as string });
    expect(door.logins).toHaveLength(1);
    await clock.advance(1_000);
    await failed();
    expect(door.logins).toHaveLength(2);
    await clock.advance(1_999);
    await failed();
    expect(door.logins).toHaveLength(2);
    door.passwords.set('app', 'wrong');
    await clock.advance(1);
    await client.kv.put('a', '1');
  });

  it('another password is offered at once', async () => {
    let password = 'old';
    const { clock, door, client } = world({
      auth: { username: 'app', password: () => Promise.resolve(password) },
    });
    const call = outcomeOf(client.kv.put('a', '1'));
    await clock.settle();
    expect(call.error?.code).toBe('unauthorized');
    password = 'one';
    await client.kv.put('a', '1');
    expect(door.logins).toEqual(['old', 'one']);
  });

  it('permission denied is final, and costs no login', async () => {
    const { clock, door, client } = world();
    await client.kv.put('a', '1');
    door.refusesAll = 'PermissionDenied';
    const put = outcomeOf(client.kv.put('b', '1'));
    await clock.settle();
    expect(put.error).toMatchObject({ code: 'unauthorized', reason: 'PermissionDenied' });
    expect(door.logins).toHaveLength(1);
  });

  it('asks a token function on first need and after a rejection, and does not send the rejected token at once', async () => {
    let token = 'x1';
    let asked = 0;
    const give = () => {
      asked += 1;
      return Promise.resolve(token);
    };
    const { clock, door, client } = world({ auth: { token: give } });
    door.valid.add('x1');
    await client.kv.put('a', '1');
    await client.kv.put('a', '2');
    expect(asked).toBe(1);
    door.valid.clear();
    const refused = outcomeOf(client.kv.put('a', '3'));
    await clock.settle();
    expect(refused.error).toMatchObject({ code: 'unauthorized' });
    expect(asked).toBe(2);
    token = 'x2';
    door.valid.add('x2');
    await client.kv.put('a', '4');
    expect(door.logins).toEqual([]);
  });

  it('sends a rejected token again after a delay that doubles', async () => {
    const { clock, door, client, puts } = world({ auth: { token: () => Promise.resolve('given') } });
    const putEvery100MsFor = async (durationMs: number): Promise<void> => {
      for (let ms = 0; ms < durationMs; ms += 100) {
        outcomeOf(client.kv.put('a', '1'));
        await clock.advance(100);
      }
    };
    await putEvery100MsFor(6_000);
    expect(puts()).toHaveLength(3);
    door.valid.add('given');
    await clock.advance(2_000);
    await expect(client.kv.put('a', '1')).resolves.toMatchObject({ revision: 10n });
  });

  it('keeps a new connection when a login fails on the previous one', async () => {
    let provide: (password: string) => void = () => undefined;
    const password = new Promise<string>((resolve) => (provide = resolve));
    const auth = { username: 'app', password: () => password };
    const { clock, network, door, client } = world({ endpoints: [here, 'b'], auth });
    network.add('b', { answer: door.answer });
    await client.ready();
    network.crash(here);
    await clock.advance(500);
    const states: string[] = [];
    client.connection$.subscribe(({ kind }) => states.push(kind));
    const put = outcomeOf(client.kv.put('a', '1'));
    await clock.settle();
    provide('one');
    await clock.advance(1_000);
    expect(put.value).toBeDefined();
    expect(states).toEqual(['connected']);
  });

  it('a function that fails makes the call fail as one that may be made again', async () => {
    const broken = () => Promise.reject(new Error('the vault is sealed'));
    const { clock, client } = world({ auth: { token: broken } });
    const call = outcomeOf(client.kv.put('a', '1'));
    await clock.settle();
    expect(call.error).toMatchObject({ code: 'unavailable', retryable: true });
    expect(call.error?.message).toContain('the vault is sealed');
  });

  it('goes on without a token where the server asks for none, warns once, and logs in when it does later', async () => {
    const { door, client, warnings, puts } = world();
    door.isEnabled = false;
    await client.kv.put('a', '1');
    await client.kv.put('a', '2');
    expect(warnings.map(({ code }) => code)).toEqual(['auth-not-enabled']);
    expect(door.logins).toHaveLength(1);
    door.isEnabled = true;
    await client.kv.put('a', '3');
    expect(puts().at(-1)?.metadata).toMatchObject({ token: 't1' });
    const older = world();
    older.door.isEnabled = false;
    older.door.isUnknown = true;
    await older.client.kv.put('a', '1');
    expect(older.warnings.map(({ code }) => code)).toEqual(['auth-not-enabled']);
  });

  it('shows its credentials at each connection while the server asks for none, and so has a token as soon as it does', async () => {
    const { clock, network, door, client, warnings, puts } = world();
    door.isEnabled = false;
    await client.ready();
    await client.kv.put('a', '1');
    expect(door.logins).toHaveLength(1);
    const restart = async () => {
      network.crash(here);
      Object.assign(network.members.get(here) ?? {}, { mode: 'up' });
      await clock.advance(5_000);
    };
    await restart();
    expect(door.logins).toHaveLength(2);
    expect(warnings.filter(({ code }) => code === 'auth-not-enabled')).toHaveLength(1);
    door.isEnabled = true;
    await restart();
    expect(door.logins).toHaveLength(3);
    await client.kv.put('a', '2');
    expect(puts().map(({ metadata }) => metadata)).toMatchObject([{}, { token: 't1' }]);
  });

  it('wrong credentials that nobody asked for are told by the next call', async () => {
    const { client, door } = world({ auth: { username: 'app', password: 'wrong' } });
    await client.ready();
    expect(door.logins).toEqual(['wrong']);
    await expect(client.kv.put('a', '1')).rejects.toMatchObject({ reason: 'AuthFailed' });
  });

  it('a login that is lost with its connection is made again at another member', async () => {
    const { clock, network, door, client } = world({ endpoints: [here, 'b'] });
    network.add('b', { answer: door.answer });
    network.add(here, { answer: () => new Promise(() => undefined) });
    await client.ready();
    const put = outcomeOf(client.kv.put('a', '1'));
    await clock.settle();
    network.crash(here);
    await clock.advance(1_000);
    expect(put).toMatchObject({ settled: true });
    expect(put.error).toBeUndefined();
    expect(puts(network)).toEqual(['b']);
  });

  it.for(['LeaderChanged', 'Timeout'] as const)(
    'sends a write after its login has failed with %s',
    async (reason) => {
      const { clock, network, door, client, puts } = world();
      network.add(here, { answer: () => refusal(reason) });
      const put = outcomeOf(client.kv.put('a', '1'));
      await clock.settle();
      network.add(here, { answer: door.answer });
      await clock.advance(1_000);
      expect(put.error).toBeUndefined();
      expect(puts()).toHaveLength(1);
    },
  );

  it('logs in for the status of a member, first and after its token has expired', async () => {
    const { network, door, client } = world();
    const beforeResponse = async (path: string, options: UnaryOptions): Promise<void> => {
      if (path.endsWith('/Status')) await door.answer(path, new Uint8Array(), options);
    };
    network.add(here, { answer: door.answer, beforeResponse });
    expect(await client.cluster.status(here)).toMatchObject({ memberId: 1n });
    door.valid.clear();
    expect(await client.cluster.status(here)).toMatchObject({ memberId: 1n });
    expect(door.logins).toHaveLength(2);
  });

  it('needs no login for the status of a member that does not require one', async () => {
    const { network, client } = world();
    network.add(here, { hasLeader: false, answer: () => refusal('NoLeader') });
    expect(await client.cluster.status(here)).toMatchObject({ leaderId: 0n });
  });

  it('leaves a member that does not answer a login, even when no call waits for it any more', async () => {
    const { clock, network, door, client } = world({ endpoints: [here, 'b'], requestTimeout: '2s' });
    network.add('b', { answer: door.answer });
    const silent = () => {
      Object.assign(network.members.get(here) ?? {}, { mode: 'silent' });
      return new Promise<Uint8Array>(() => undefined);
    };
    network.add(here, { answer: silent });
    await client.ready();
    const put = outcomeOf(client.kv.put('a', '1'));
    await clock.advance(2_000);
    expect(put.error).toMatchObject({ code: 'timeout', retryable: true });
    await clock.advance(3_000);
    expect(network.connections).toEqual(['b']);
    await client.kv.put('a', '2');
  });

  it('opens a stream again with a new token when its own is refused, and ends it when the new one is as well', async () => {
    const { clock, network, door, client } = world();
    await client.kv.put('a', '1');
    const watch = outcomeOf(
      new Promise((_, reject) =>
        client.watch.events('k', { fromRevision: 5n, trackKeys: false }).subscribe({ error: reject }),
      ),
    );
    await clock.settle();
    const { code, message } = protocolErrors.InvalidAuthToken;
    network.streams[0]?.observer.end(new TransportError(code, message, true));
    await clock.advance(500);
    expect(network.streams.map((stream) => stream.metadata)).toMatchObject([
      { token: 't1' },
      { token: 't2' },
    ]);
    expect(watch.settled).toBe(false);
    expect(door.logins).toHaveLength(2);
    network.streams[1]?.observer.end(new TransportError(code, message, true));
    await clock.advance(500);
    expect(watch.error).toMatchObject({ code: 'unauthorized', reason: 'InvalidAuthToken' });
  });

  it('finds out whether a denied watch had an expired token or no permission', async () => {
    const { clock, network, door, client } = world();
    await client.kv.put('a', '1');
    const watch = outcomeOf(
      new Promise((_, reject) =>
        client.watch.events('k', { fromRevision: 5n, trackKeys: false }).subscribe({ error: reject }),
      ),
    );
    await clock.settle();
    const deny = (at: number) =>
      network.streams[at]?.observer.message(
        pb.WatchResponse.encode(
          pb.WatchResponse.create({
            header,
            created: true,
            canceled: true,
            cancel_reason: 'rpc error: code = PermissionDenied desc = etcdserver: permission denied',
          }),
        ).finish(),
      );
    door.valid.clear();
    deny(0);
    await clock.advance(500);
    expect(network.streams.map((stream) => stream.metadata)).toMatchObject([
      { token: 't1' },
      { token: 't2' },
    ]);
    expect(watch.settled).toBe(false);
    deny(1);
    await clock.advance(500);
    expect(watch.error).toMatchObject({ code: 'unauthorized', reason: 'PermissionDenied' });
    expect(door.logins).toHaveLength(2);
  });

  it('treats a member as alive when it refuses its status without a token, and checks its cluster later', async () => {
    const { network, door } = world();
    const statuses: (string | undefined)[] = [];
    const transport: TransportFactory = (endpoint, options) => {
      const inner = network.factory(endpoint, options);
      return {
        unary: (path, request, call) => {
          if (!path.endsWith('/Status')) return inner.unary(path, request, call);
          statuses.push(call.metadata['token']);
          return refusal('UserEmpty');
        },
        stream: (path, call, observer) => inner.stream(path, call, observer),
        close: () => inner.close(),
      };
    };
    const { client } = world({ transport });
    await client.kv.put('a', '1');
    expect(statuses).toEqual([undefined]);
    expect(door.logins).toEqual(['one']);
    await client.close();
  });

  it('says when credentials travel unencrypted to another machine', async () => {
    const { clock, network, door, client, warnings } = world({ endpoints: ['http://far:1'] });
    network.add('http://far:1', { answer: door.answer });
    await client.kv.put('a', '1');
    await clock.settle();
    expect(warnings.map(({ code }) => code)).toEqual(['credentials-in-clear']);
  });

  it('refuses credentials that cannot work, all mistakes at once', () => {
    const make = (auth: object) => () => createClient({ endpoints: ['a'], auth: auth as never });
    expect(make({ username: '', password: 5 })).toThrow(/username: .*; password: /);
    expect(make({ token: 'text' })).toThrow('token: must be a function');
    expect(make({ token: () => Promise.resolve(''), username: 'u' })).toThrow('excludes');
  });
});

function puts(network: FakeNetwork): readonly string[] {
  return network.calls.filter((call) => call.path.endsWith('/Put')).map((call) => call.endpoint);
}
