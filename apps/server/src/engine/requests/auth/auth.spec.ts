import { authpb, etcdserverpb as pb } from '@conclave/protocol';
import { beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest';
import { formatOf } from '../../apply/command.js';
import { quickPasswords } from '../../auth/testing/quick-passwords.js';
import { type JsonWebTokens, type TokenClaims } from '../../platform/json-web-tokens.js';
import { costOf } from '../../platform/passwords.js';
import { TestCluster } from '../../replica/testing/test-cluster.js';
import { type TestMember, type TestStream } from '../../replica/testing/test-member.js';
import { delivered, lost } from '../../replica/testing/test-network.js';

const bytes = (text: string): Buffer => Buffer.from(text, 'latin1');

/** A cluster whose users are made and asked for over its methods. */
class SecuredCluster {
  private constructor(readonly cluster: TestCluster) {}

  static async found(size: number): Promise<SecuredCluster> {
    return new SecuredCluster(await TestCluster.found(size));
  }

  get leader(): TestMember {
    return this.cluster.leader;
  }

  /** Calls a method of the Auth service. Resolves with the name of the error, or undefined. */
  async auth(name: AuthMethod, request: object = {}, token?: string, at = this.leader) {
    const codec = pb[`Auth${name}Request`] as unknown as {
      fromPartial(fields: object): object;
      encode(message: object): { finish(): Uint8Array };
      decode(bytes: Uint8Array): object;
    };
    const method = name === 'Enable' || name === 'Disable' ? `Auth${name}` : name;
    const call = at.call(`Auth/${method}`, codec, codec.fromPartial(request), pb.AuthUserListResponse, token);
    return (await this.cluster.answered(call)).error;
  }

  /** Adds the user root, a user and a role for everything below `app/`, and enables authentication. */
  async secure(): Promise<void> {
    const steps = [
      await this.auth('UserAdd', { name: 'root', password: 'r' }),
      await this.auth('UserGrantRole', { user: 'root', role: 'root' }),
      await this.auth('RoleAdd', { name: 'app' }),
      await this.grant('app', 'app/', 'app0'),
      await this.auth('UserAdd', { name: 'ann', password: 'a' }),
      await this.auth('UserGrantRole', { user: 'ann', role: 'app' }),
      await this.auth('UserAdd', { name: 'bob', password: 'b' }),
      await this.auth('Enable'),
    ];
    expect(steps.filter((error) => error !== undefined)).toEqual([]);
  }

  grant(role: string, key: string, end: string, token?: string) {
    const permType = authpb.Permission_Type.READWRITE;
    const perm = { permType, key: bytes(key), range_end: bytes(end) };
    return this.auth('RoleGrantPermission', { name: role, perm }, token);
  }

  async logIn(name: string, password = name.slice(0, 1), at = this.leader): Promise<string> {
    const request = { name, password };
    const call = at.call('Auth/Authenticate', pb.AuthenticateRequest, request, pb.AuthenticateResponse);
    const { answer, error } = await this.cluster.answered(call);
    expect(error).toBeUndefined();
    return answer!.token;
  }

  async put(key: string, token?: string, at = this.leader, lease = 0n): Promise<string | undefined> {
    const request = pb.PutRequest.fromPartial({ key: bytes(key), lease });
    const call = at.call('KV/Put', pb.PutRequest, request, pb.PutResponse, token);
    return (await this.cluster.answered(call)).error;
  }

  async get(
    key: string,
    token?: string,
    at = this.leader,
    serializable = false,
  ): Promise<string | undefined> {
    const request = pb.RangeRequest.fromPartial({ key: bytes(key), serializable });
    const call = at.call('KV/Range', pb.RangeRequest, request, pb.RangeResponse, token);
    return (await this.cluster.answered(call)).error;
  }

  watch(keys: readonly string[], token?: string, at = this.leader): TestStream<pb.WatchResponse> {
    const stream = at.open('Watch/Watch', pb.WatchResponse, token);
    for (const key of keys) {
      const value = pb.WatchCreateRequest.fromPartial({ key: bytes(key) });
      const request = { request_union: { $case: 'create_request', value } } as const;
      stream.requests.message(pb.WatchRequest.encode(request).finish());
    }
    return stream;
  }
}

type AuthMethod =
  | 'UserAdd'
  | 'UserDelete'
  | 'UserChangePassword'
  | 'UserGrantRole'
  | 'UserRevokeRole'
  | 'RoleAdd'
  | 'RoleGrantPermission'
  | 'Enable'
  | 'Disable';

/** What a watch has told: its events by key, and why it ended. */
function told({ answers }: TestStream<pb.WatchResponse>): string[] {
  return answers.flatMap(({ events, created, canceled, cancel_reason }) => [
    ...(created && !canceled ? ['created'] : []),
    ...events.map(({ kv }) => kv!.key.toString()),
    ...(canceled ? [cancel_reason.replace(/.*desc = etcdserver: /, '')] : []),
  ]);
}

describe('users and roles', () => {
  let secured: SecuredCluster;
  let ann: string;

  beforeEach(async () => {
    secured = await SecuredCluster.found(3);
    await secured.secure();
    ann = await secured.logIn('ann');
  });

  it('count at every member as soon as they were changed at one', async () => {
    const root = await secured.logIn('root');
    const [follower] = secured.cluster.followers;
    // The follower learns of commits late, so at first it neither knows the token nor the new right.
    secured.cluster.network.fateOf = ({ to }) => (to === follower.id ? [40] : delivered);
    const bob = await secured.logIn('bob');
    expect(await secured.get('new/a', bob, follower)).toBe('PermissionDenied');
    await secured.auth('RoleAdd', { name: 'new' }, root);
    await secured.grant('new', 'new/', 'new0', root);
    expect(await secured.auth('UserGrantRole', { user: 'bob', role: 'new' }, root)).toBeUndefined();
    expect(await secured.get('new/a', bob, follower)).toBeUndefined();
    expect(await secured.put('new/a', bob, follower)).toBeUndefined();
    expect(await secured.put('app/a', bob, follower)).toBe('PermissionDenied');
  });

  it('refuse writes that were under way when authentication was enabled', async () => {
    expect(await secured.auth('Disable', {}, await secured.logIn('root'))).toBeUndefined();
    const [follower] = secured.cluster.followers;
    // Nobody's put reaches the leader only after authentication is on.
    secured.cluster.network.fateOf = ({ kind }) => (kind === 'propose' ? [100] : delivered);
    const late = secured.put('app/a', undefined, follower);
    expect(await secured.auth('Enable')).toBeUndefined();
    expect(await late).toBe('UserEmpty');
    expect(await secured.get('app/a', ann)).toBeUndefined();
  });

  it('refuse a read that was under way when the right for it was taken away', async () => {
    const [follower] = secured.cluster.followers;
    const root = await secured.logIn('root');
    // The answer to the follower's read index comes late, and by then the follower has applied the change.
    secured.cluster.network.fateOf = ({ kind }) => (kind === 'read-index-reply' ? [300] : delivered);
    const late = secured.get('app/a', ann, follower);
    await secured.cluster.run(20);
    await secured.auth('UserRevokeRole', { name: 'ann', role: 'app' }, root);
    expect(await late).toBe('PermissionDenied');
  });

  it('end a watch before the next event when its right is taken away, and no other', async () => {
    const root = await secured.logIn('root');
    const both = secured.watch(['app/a', 'app/b'], ann);
    const other = secured.watch(['app/b'], root);
    await secured.put('app/a', root);
    // From now on ann has only one of both keys.
    await secured.auth('RoleAdd', { name: 'one' }, root);
    await secured.grant('one', 'app/b', '', root);
    await secured.auth('UserGrantRole', { user: 'ann', role: 'one' }, root);
    await secured.auth('UserRevokeRole', { name: 'ann', role: 'app' }, root);
    await secured.put('app/a', root);
    await secured.put('app/b', root);
    expect(told(both)).toEqual(['created', 'created', 'app/a', 'permission denied', 'app/b']);
    expect(told(other)).toEqual(['created', 'app/b']);
  });

  it('end the streams of a user who is deleted or gets another password', async () => {
    const root = await secured.logIn('root');
    const deleted = secured.watch(['app/a'], ann);
    const changed = secured.watch([], await secured.logIn('bob'));
    changed.requests.message(pb.WatchRequest.encode({ request_union: undefined }).finish());
    await secured.auth('UserDelete', { name: 'ann' }, root);
    await secured.auth('UserChangePassword', { name: 'bob', password: 'new' }, root);
    expect(await secured.put('app/a', root)).toBeUndefined();
    expect([deleted.ended, changed.ended]).toEqual(['InvalidAuthToken', 'InvalidAuthToken']);
    expect(told(deleted)).toEqual(['created']);
    expect(await secured.get('app/a', ann)).toBe('InvalidAuthToken');
    // A new user of that name does not get the old login back.
    await secured.auth('UserAdd', { name: 'ann', password: 'a' }, root);
    expect(await secured.get('app/a', ann)).toBe('InvalidAuthToken');
  });

  it('end the watches of nobody when authentication is enabled', async () => {
    await secured.auth('Disable', {}, await secured.logIn('root'));
    const anonymous = secured.watch(['app/a']);
    await secured.put('app/a');
    await secured.auth('Enable');
    await secured.put('app/a', ann);
    expect(told(anonymous)).toEqual(['created', 'app/a']);
    expect(anonymous.ended).toBe('UserEmpty');
  });

  it('protect a lease whose keys the user may not write', async () => {
    const root = await secured.logIn('root');
    const grant = pb.LeaseGrantRequest.fromPartial({ ID: 7n, TTL: 60n });
    const granted = secured.leader.call(
      'Lease/LeaseGrant',
      pb.LeaseGrantRequest,
      grant,
      pb.LeaseGrantResponse,
      ann,
    );
    expect((await secured.cluster.answered(granted)).error).toBeUndefined();
    expect(await secured.put('app/a', ann, secured.leader, 7n)).toBeUndefined();
    const renew = async (token: string, at: TestMember): Promise<string> => {
      const stream = at.open('Lease/LeaseKeepAlive', pb.LeaseKeepAliveResponse, token);
      stream.requests.message(pb.LeaseKeepAliveRequest.encode({ ID: 7n }).finish());
      await secured.cluster.until(() => stream.answers.length > 0 || stream.ended !== undefined);
      return stream.ended ?? `for ${stream.answers[0].TTL} s`;
    };
    const bob = await secured.logIn('bob');
    const [follower] = secured.cluster.followers;
    expect(await renew(ann, follower)).toBe('for 60 s');
    expect(await renew(bob, follower)).toBe('PermissionDenied');
    // A key of somebody else takes the lease away from ann, too.
    expect(await secured.put('other', root, secured.leader, 7n)).toBeUndefined();
    expect(await renew(ann, secured.leader)).toBe('PermissionDenied');
    expect(await secured.put('app/b', ann, secured.leader, 7n)).toBe('PermissionDenied');
    expect(await renew(root, follower)).toBe('for 60 s');
  });

  it('hide a key that is attached to a lease while its keys are being asked for', async () => {
    const { leader, cluster } = secured;
    const root = await secured.logIn('root');
    const grant = { ID: 7n, TTL: 60n };
    await cluster.answered(
      leader.call('Lease/LeaseGrant', pb.LeaseGrantRequest, grant, pb.LeaseGrantResponse, ann),
    );
    const { LeaseTimeToLiveRequest: requests, LeaseTimeToLiveResponse: responses } = pb;
    cluster.network.fateOf = ({ kind }) => (kind === 'heartbeat-reply' ? [300] : delivered);
    const asked = leader.call('Lease/LeaseTimeToLive', requests, { ID: 7n, keys: true }, responses, ann);
    expect(await secured.put('secret', root, leader, 7n)).toBeUndefined();
    expect(await cluster.answered(asked)).toMatchObject({ answer: undefined, error: 'PermissionDenied' });
  });

  it('let the members themselves go on: leases expire, and alarms are raised', async () => {
    const grant = pb.LeaseGrantRequest.fromPartial({ ID: 9n, TTL: 2n });
    secured.leader.call('Lease/LeaseGrant', pb.LeaseGrantRequest, grant, pb.LeaseGrantResponse, ann);
    expect(await secured.put('app/short', ann, secured.leader, 9n)).toBeUndefined();
    const watch = secured.watch(['app/short'], ann);
    await secured.cluster.until(() => told(watch).length === 2);
    expect(told(watch)).toEqual(['created', 'app/short']);
  });

  it.each([
    ['UserAdd', 'cat'],
    ['UserChangePassword', 'ann'],
  ] as const)('get no empty password from a %s request that has only a hash', async (method, name) => {
    const root = await secured.logIn('root');
    const hashedPassword = btoa(await quickPasswords.hash('new'));
    const error = await secured.auth(method, { name, hashedPassword }, root);
    const request = { name, password: '' };
    const login = secured.leader.call(
      'Auth/Authenticate',
      pb.AuthenticateRequest,
      request,
      pb.AuthenticateResponse,
    );
    expect((await secured.cluster.answered(login)).error).toBe('AuthFailed');
    expect(error).toMatch(/hashedPassword is not supported/);
  });

  it('survive a change of the leader and a restart of a member', async () => {
    const { cluster, leader } = secured;
    leader.kill();
    await cluster.untilLeader();
    expect(await secured.put('app/a', ann)).toBeUndefined();
    await cluster.restart(leader);
    await cluster.until(() => leader.engine?.state.leader() !== 0n);
    expect(await secured.put('x', undefined, leader)).toBe('UserEmpty');
    expect(await secured.get('x', await secured.logIn('ann', 'a', leader), leader)).toBe('PermissionDenied');
  });
});

describe('the first user', () => {
  it('begins the command format that names callers, and nothing else does', async () => {
    const secured = await SecuredCluster.found(3);
    const formats = (): Set<number> => {
      const { sent } = secured.cluster.network;
      const entries = sent.flatMap((message) => (message.kind === 'append' ? message.entries : []));
      const commands = entries.filter(({ kind, data }) => kind === 'normal' && data.length > 0);
      return new Set(commands.map(({ data }) => formatOf(data)));
    };
    await secured.put('a');
    await secured.put('b', undefined, secured.cluster.followers[0]);
    expect(await secured.auth('UserDelete', { name: 'nobody' })).toBe('UserNotFound');
    expect([...formats()]).toEqual([1]);
    secured.cluster.network.sent.length = 0;
    await secured.auth('RoleAdd', { name: 'app' });
    // The others write the new format as soon as they have applied the first role.
    await secured.cluster.run(200);
    await secured.put('c', undefined, secured.cluster.followers[0]);
    expect([...formats()]).toEqual([2]);
  });

  it('is rejected with the names of the members that have not reported the newest format', async () => {
    const secured = await SecuredCluster.found(2);
    secured.leader.transport!.readFormat = 1;
    const codec = pb.AuthUserAddRequest;
    const request = codec.fromPartial({ name: 'root', password: 'r' });
    const call = secured.leader.call('Auth/UserAdd', codec, request, pb.AuthUserAddResponse);
    const { error } = await secured.cluster.answered(call);
    expect(error).toMatch(/upgrade or start first: m\d \(http:\/\/peer-\d\)$/);
    expect(await secured.put('a')).toBeUndefined();
  });

  it('is not added twice, whatever the network loses', async () => {
    const secured = await SecuredCluster.found(3);
    let dropped = 0;
    secured.cluster.network.fateOf = ({ kind }) =>
      kind === 'append' && ++dropped % 3 === 0 ? lost : delivered;
    expect(await secured.auth('UserAdd', { name: 'ann', password: 'a' })).toBeUndefined();
    expect(await secured.auth('UserAdd', { name: 'ann', password: 'a' })).toBe('UserAlreadyExist');
  });
});

describe('a signed token', () => {
  const unsignedTokens: JsonWebTokens = {
    sign: (user, authRevision) => Promise.resolve(JSON.stringify({ user, authRevision })),
    verify: (token) =>
      Promise.resolve({ ...(JSON.parse(token) as TokenClaims), expiresAt: Number.MAX_SAFE_INTEGER }),
  };

  it('is invalid after a password change that was committed together with its login', async () => {
    const secured = await SecuredCluster.found(3);
    await secured.secure();
    const { cluster } = secured;
    for (const member of cluster.members.values()) {
      member.kill();
      member.jsonWebTokens = unsignedTokens;
      await cluster.restart(member);
    }
    const leader = await cluster.untilLeader();
    const root = await secured.logIn('root');
    expect(await secured.put('app/a', root)).toBeUndefined();

    const resumeDisks = [...cluster.members.values()].map((member) => member.stallDisk());
    const request = { name: 'ann', password: 'a' };
    const login = leader.call('Auth/Authenticate', pb.AuthenticateRequest, request, pb.AuthenticateResponse);
    await cluster.run(50);
    const change = pb.AuthUserChangePasswordRequest.fromPartial({ name: 'ann', password: 'new' });
    const changed = leader.call(
      'Auth/UserChangePassword',
      pb.AuthUserChangePasswordRequest,
      change,
      pb.AuthUserChangePasswordResponse,
      root,
    );
    await cluster.run(50);
    for (const resume of resumeDisks) resume();
    await cluster.until(() => login.isDone && changed.isDone);

    expect([login.error, changed.error]).toEqual([undefined, undefined]);
    expect(await secured.put('app/a', login.answer!.token)).toBe('InvalidAuthToken');
    expect(await secured.put('app/a', await secured.logIn('ann', 'new'))).toBeUndefined();
  });
});

describe('an app token with a slow hash', () => {
  const name = 'shop@prod/k7m2xq';
  const secret = 'Zk3vQ9_xT1bLm8RwYc-5uHdNaE2gJp7sKf0oVi4BtXA';
  let secured: SecuredCluster;
  let root: string;

  beforeEach(async () => {
    secured = await SecuredCluster.found(3);
    await secured.secure();
    root = await secured.logIn('root');
    onTestFinished(() => void vi.restoreAllMocks());
  });

  async function addAndLogIn(user: string, password: string): Promise<string> {
    await secured.auth('UserAdd', { name: user, password }, root);
    await secured.auth('UserGrantRole', { user, role: 'app' }, root);
    const session = await secured.logIn(user, password);
    await secured.cluster.run(500);
    return session;
  }

  async function costAtRestartedFollower(user: string, password: string): Promise<number> {
    const [follower] = secured.cluster.followers;
    follower.kill();
    await secured.cluster.restart(follower);
    const matches = vi.spyOn(quickPasswords, 'matches');
    await secured.logIn(user, password, follower);
    return costOf(matches.mock.lastCall![1]);
  }

  it('gets a fast hash at its next login, and keeps its session', async () => {
    const session = await addAndLogIn(name, secret);
    expect(await secured.put('app/a', session)).toBeUndefined();
    expect(await costAtRestartedFollower(name, secret)).toBe(4);
  });

  it.each([
    ['ann@example.com', secret],
    [name, secret.slice(1)],
    [name, 'the-quick-brown-fox-jumps-over-the-lazy-dog'],
    [name, `${'PassWord'.repeat(5)}000`],
  ])('is not assumed for %s with the password %s', async (user, password) => {
    await addAndLogIn(user, password);
    expect(await costAtRestartedFollower(user, password)).toBe(10);
  });

  it('does not get its secret back after a concurrent password change', async () => {
    const { hash } = { ...quickPasswords };
    let finish: (() => void) | undefined;
    vi.spyOn(quickPasswords, 'hash').mockImplementation(async (password, cost) => {
      if (cost === 4) await new Promise<void>((resolve) => (finish = resolve));
      return hash(password, cost);
    });
    await addAndLogIn(name, secret);
    await secured.auth('UserChangePassword', { name, password: 'replaced' }, root);
    finish!();
    await secured.cluster.run(500);
    expect(await costAtRestartedFollower(name, 'replaced')).toBe(10);
  });
});
