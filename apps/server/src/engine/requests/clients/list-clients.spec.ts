import { clientspb, etcdserverpb as pb, joined } from '@conclave/protocol';
import { beforeEach, describe, expect, it } from 'vitest';
import { TestCluster } from '../../replica/testing/test-cluster.js';
import { type TestMember } from '../../replica/testing/test-member.js';
import { type RequestCaller } from '../method.js';

interface Codec<T> {
  encode(message: T): { finish(): Uint8Array };
  decode(bytes: Uint8Array): T;
  fromPartial(fields: object): T;
}

const types: Readonly<Record<number, string>> = { 0: 'read', 1: 'write', 2: 'readwrite' };
const { NONE, RIGHT, WRONG } = clientspb.StoreClient_Login;

/** A program with one connection to a member. */
class Program {
  readonly connection = { isClosed: false };

  constructor(
    private readonly cluster: TestCluster,
    readonly member: TestMember,
    private readonly context: Partial<RequestCaller> = {},
  ) {}

  /** Resolves with the answer, or the text of the error. */
  async call<Q, S>(
    path: string,
    requests: Codec<Q>,
    request: object,
    responses: Codec<S>,
  ): Promise<S | string> {
    const method = this.member.engine?.methods.get(path);
    if (method?.kind !== 'unary') throw new Error(`${path} is not a method with one answer`);
    let outcome: S | string | undefined;
    const bytes = requests.encode(requests.fromPartial(request)).finish();
    method.call(bytes, this.caller(), (error, response) => {
      outcome = error?.message ?? responses.decode(joined(response!));
    });
    await this.cluster.until(() => outcome !== undefined);
    return outcome!;
  }

  put(key: string, lease = 0n): Promise<unknown> {
    return this.call('/etcdserverpb.KV/Put', pb.PutRequest, { key: Buffer.from(key), lease }, pb.PutResponse);
  }

  logIn(name: string, password: string): Promise<pb.AuthenticateResponse | string> {
    const path = '/etcdserverpb.Auth/Authenticate';
    return this.call(path, pb.AuthenticateRequest, { name, password }, pb.AuthenticateResponse);
  }

  /** Opens a stream, sends one message, and leaves the stream open. */
  open<Q>(path: string, requests: Codec<Q>, request: object): void {
    const method = this.member.engine?.methods.get(path);
    if (method?.kind !== 'stream') throw new Error(`${path} is not a stream`);
    const responses = { send: () => true, end: () => undefined, onDrain: undefined };
    method.open(this.caller(), responses).message(requests.encode(requests.fromPartial(request)).finish());
  }

  watch(key: string, rangeEnd: string): void {
    const value = { key: Buffer.from(key), range_end: Buffer.from(rangeEnd) };
    this.open('/etcdserverpb.Watch/Watch', pb.WatchRequest, {
      request_union: { $case: 'create_request', value },
    });
  }

  private caller(): RequestCaller {
    const { connection, context } = this;
    const defaults = { token: undefined, requireLeader: false, onCancel: undefined, address: '10.0.0.1' };
    return { ...defaults, connection, ...context };
  }
}

describe('the list of clients', () => {
  let cluster: TestCluster;
  let operator: Program;

  beforeEach(async () => {
    cluster = await TestCluster.found(3);
    operator = new Program(cluster, cluster.leader, { program: 'operator', isOwn: true });
    await auth('UserAdd', { name: 'root', password: 'r' });
    await auth('UserGrantRole', { user: 'root', role: 'root' });
    await auth('UserAdd', { name: 'ann', password: 'a' });
  });

  async function auth(
    name: 'UserAdd' | 'UserGrantRole' | 'UserChangePassword' | 'Enable',
    request: object = {},
  ) {
    const codec = pb[`Auth${name}Request`] as unknown as Codec<object>;
    const method = name === 'Enable' ? 'AuthEnable' : name;
    const answer = await operator.call(`/etcdserverpb.Auth/${method}`, codec, request, pb.AuthEnableResponse);
    expect(answer).toBeTypeOf('object');
  }

  async function list(noteSeconds = 0): Promise<clientspb.ListClientsResponse> {
    const path = '/conclave.v1.Clients/ListClients';
    const { ListClientsRequest: requests, ListClientsResponse: responses } = clientspb;
    const answer = await operator.call(path, requests, { note_keys_seconds: noteSeconds }, responses);
    if (typeof answer === 'string') throw new Error(answer);
    return answer;
  }

  const program = (name: string, member = cluster.leader, context: Partial<RequestCaller> = {}): Program =>
    new Program(cluster, member, { program: name, ...context });

  const one = async (name: string): Promise<clientspb.StoreClient | undefined> =>
    (await list()).clients.find((client) => client.program === name);

  it('is that of all members, and names those that are silent', async () => {
    const [first, second] = cluster.followers as [TestMember, TestMember];
    await program('a', first).put('k');
    await program('b', second).put('k');
    expect((await list()).clients.map((client) => client.program).sort()).toEqual(['a', 'b']);
    cluster.network.isolate(second.id);
    const answer = await list();
    expect(answer.clients.map((client) => client.program)).toEqual(['a']);
    expect(answer.silent_members).toEqual([`m${second.id}`]);
  });

  it('a member without a leader answers', async () => {
    const { leader } = cluster;
    await program('a').put('k');
    for (const { id } of cluster.followers) cluster.network.isolate(id);
    await cluster.run(5_000);
    expect(leader.engine?.state.leader()).toBe(0n);
    const { clients, silent_members: silent } = await list();
    expect(clients).toMatchObject([{ program: 'a' }]);
    expect(silent).toHaveLength(2);
  });

  it('says in advance whose login is right, and the answer to the login stays as it was', async () => {
    const [right, wrong, unknown] = [program('right'), program('wrong'), program('unknown')];
    const answers = [right.logIn('ann', 'a'), wrong.logIn('ann', 'b'), unknown.logIn('eve', 'a')];
    for (const answer of answers) expect(await answer).toBe('etcdserver: authentication is not enabled');
    await program('certified', undefined, { certificateName: 'ann' }).put('k');
    await program('foreign', undefined, { certificateName: 'eve' }).put('k');
    await program('none').put('k');
    const found = (await list()).clients.map((each) => [each.program, each.login, each.user]);
    expect(found).toEqual([
      ['right', RIGHT, 'ann'],
      ['wrong', WRONG, 'ann'],
      ['unknown', WRONG, 'eve'],
      ['certified', RIGHT, 'ann'],
      ['foreign', WRONG, 'eve'],
      ['none', NONE, ''],
    ]);
    await auth('UserChangePassword', { name: 'ann', password: 'new' });
    expect(await one('right')).toMatchObject({ login: WRONG, user: 'ann' });
  });

  it('while authentication is on, says who is refused and why, until that is mended', async () => {
    await auth('Enable');
    const nobody = program('nobody');
    expect(await nobody.put('k')).toBe('etcdserver: user name is empty');
    expect(await one('nobody')).toMatchObject({ login: NONE, refusal: 'etcdserver: user name is empty' });
    const answer = await nobody.logIn('ann', 'a');
    expect(await one('nobody')).toMatchObject({
      login: RIGHT,
      user: 'ann',
      refusal: 'etcdserver: permission denied',
    });
    const token = typeof answer === 'string' ? answer : answer.token;
    await program('ann', undefined, { token }).put('k');
    expect(await one('ann')).toMatchObject({ login: RIGHT, refusal: 'etcdserver: permission denied' });
    await auth('UserGrantRole', { user: 'ann', role: 'root' });
    expect(await one('ann')).toMatchObject({ login: RIGHT, refusal: '' });
    await program('expired', undefined, { token: 'x.1' }).put('k');
    expect(await one('expired')).toMatchObject({ login: WRONG, refusal: 'etcdserver: invalid auth token' });
  });

  it('notes the keys of each client, of open watches and of leases too, and only for as long as it was asked to', async () => {
    const app = program('app');
    const grant = { TTL: 60n, ID: 7n };
    await app.call('/etcdserverpb.Lease/LeaseGrant', pb.LeaseGrantRequest, grant, pb.LeaseGrantResponse);
    await app.put('app/locks/x/7', 7n);
    app.watch('app/orders/', 'app/orders0');
    const keys = async (): Promise<string[] | undefined> =>
      (await one('app'))?.keys.map(({ permType, key }) => `${types[permType]} ${key.toString()}`);
    await list(60);
    expect(await keys()).toEqual(['read app/orders/']);
    app.open('/etcdserverpb.Lease/LeaseKeepAlive', pb.LeaseKeepAliveRequest, { ID: 7n });
    await app.put('app/own/a');
    const noted = ['write app/locks/x/', 'read app/orders/', 'write app/own/'];
    expect(await keys()).toEqual(noted);
    await cluster.run(61_000);
    await app.put('later/a');
    expect(await keys()).toEqual(noted);
  });

  it('refuses to note keys for ever', async () => {
    await expect(list(100_000)).rejects.toThrow('at most 86400 are possible');
  });
});
