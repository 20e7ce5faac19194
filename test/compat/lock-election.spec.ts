import { execFileSync } from 'node:child_process';
import { etcdserverpb as pb } from '@conclave/protocol';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { hasProgram, type MemberKind, MemberProcess } from '../members/member-process.js';
import { bytes, ok, patience, QueueSubject, statusOf } from './queue-subject.js';
import { type Outcome } from './rpc-client.js';

const kinds: readonly MemberKind[] = hasProgram('etcd') ? ['etcd', 'conclave'] : ['conclave'];
const isEtcd34 = hasProgram('etcd') && execFileSync('etcd', ['--version']).includes('Version: 3.4.');
const base64 = (text: string): string => bytes(text).toString('base64');

/** Both servers must meet the same expectations. Each deliberate difference is a call of `differs`. */
describe.each(kinds)('Lock and Election services of %s', (kind) => {
  const differs = <T>(outcomes: Record<MemberKind, T>): T => outcomes[kind];
  /** etcd passes on the errors of its inner client with the code Unknown. */
  const failure = (code: number, message: string): string =>
    `${differs({ etcd: 2, conclave: code })}: etcdserver: ${message}`;
  let server: QueueSubject;

  beforeAll(async () => {
    server = new QueueSubject(await MemberProcess.create(kind, { flags: ['--bcrypt-cost=4'] }));
    await server.member.start();
  });

  afterAll(async () => {
    server?.client.close();
    await server?.member.remove();
  });

  it.each([
    ['plain', 0xabcn, 'plain/abc'],
    ['a/b%2F \0\xff/', 0xabdn, 'a/b%2F \0\xff//abd'],
    ['', 0xaben, '/abe'],
    ['negative', -0x1fn, 'negative/-1f'],
  ])('uses the name %j verbatim', async (name, lease, expected) => {
    const { key, header } = ok(await server.lock(name, await server.grant(600n, lease)));
    const revision = header!.revision;
    expect(key).toEqual(bytes(expected));
    expect(await server.entries(name)).toEqual([
      { key, value: bytes(''), lease, version: 1n, create_revision: revision, mod_revision: revision },
    ]);
    expect(ok(await server.unlock(key)).header!.revision).toBe(revision + 1n);
    expect(ok(await server.unlock(key)).header!.revision).toBe(revision + 1n);
  });

  it('grants a lease of 60 seconds to a caller without one', async () => {
    const { key } = ok(await server.lock('no-lease', 0n));
    const { leader } = ok(await server.campaign('no-lease-either', 0n, 'v'));
    const [{ lease }] = await server.entries('no-lease');
    expect([String(key), String(leader!.key)]).toEqual([
      `no-lease/${lease.toString(16)}`,
      `no-lease-either/${leader!.lease.toString(16)}`,
    ]);
    const path = '/etcdserverpb.Lease/LeaseTimeToLive';
    expect(
      ok(await server.call(path, pb.LeaseTimeToLiveRequest, { ID: lease }, pb.LeaseTimeToLiveResponse))
        .grantedTTL,
    ).toBe(60n);
  });

  describe.each(['lock', 'campaign'] as const)('%s', (method) => {
    const acquire = (name: string, lease: bigint, signal?: AbortSignal): Promise<Outcome<unknown>> =>
      method === 'lock' ? server.lock(name, lease, signal) : server.campaign(name, lease, 'v', signal);
    const keyOf = (name: string, lease: bigint): Buffer => bytes(`${name}/${lease.toString(16)}`);

    it('serves waiters in order, and removes a cancelled one', async () => {
      const name = `${method}-order`;
      const leases = [
        await server.grant(),
        await server.grant(),
        await server.grant(),
        await server.grant(),
      ].reverse();
      const cancellation = new AbortController();
      const ended: string[] = [];
      for (const [at, lease] of leases.entries()) {
        void acquire(name, lease, at === 1 ? cancellation.signal : undefined).then((outcome) =>
          ended.push(`${at} ${statusOf(outcome)}`),
        );
        await server.untilLength(name, at + 1);
      }
      await expect.poll(() => ended, patience).toEqual(['0 ok']);
      cancellation.abort();
      await server.untilLength(name, 3);
      const expected = ['0 ok', '1 1: Cancelled on client'];
      for (const [holder, next] of [
        [0, 2],
        [2, 3],
      ]) {
        expect(ended).toEqual(expected);
        ok(await server.unlock(keyOf(name, leases[holder])));
        expected.push(`${next} ok`);
        await expect.poll(() => ended, patience).toEqual(expected);
      }
    });

    it('continues when the lease of the holder ends', async () => {
      const [name, ID] = [`${method}-holder`, await server.grant()];
      ok(await acquire(name, ID));
      const waiting = acquire(name, await server.grant());
      await server.untilLength(name, 2);
      await server.must('Lease/LeaseRevoke', pb.LeaseRevokeRequest, { ID });
      expect(statusOf(await waiting)).toBe('ok');
    });

    it('keeps the place of a second call with the same lease', async () => {
      const [name, lease] = [`${method}-twice`, await server.grant()];
      ok(await acquire(name, lease));
      const [{ create_revision }] = await server.entries(name);
      ok(await acquire(name, lease));
      expect(await server.entries(name)).toMatchObject([
        { create_revision, version: differs({ etcd: 1n, conclave: 2n }) },
      ]);
    });

    it('rejects an unknown lease', async () => {
      expect(statusOf(await acquire(`${method}-unknown`, 404n))).toBe(
        failure(5, 'requested lease not found'),
      );
    });
  });

  it('handles leases that expire: the holder is replaced, and a waiter is not granted the lock', async () => {
    const held = ok(await server.lock('expiry', await server.grant()));
    const waiters = [
      server.lock('expiry', await server.grant(2n)),
      server.campaign('expiry', await server.grant(2n), 'v'),
    ] as const;
    ok(await server.lock('expiring-holder', await server.grant(2n)));
    const successor = server.lock('expiring-holder', await server.grant());
    // A later lease with the same TTL has expired, so the waiters had time to join.
    ok(await successor);
    await server.untilLength('expiry', 1);
    ok(await server.unlock(held.key));
    expect([statusOf(await waiters[0]), statusOf(await waiters[1])]).toEqual([
      // etcd 3.4 grants the lock to a waiter whose key is gone, and 3.5 still elects such a candidate.
      kind === 'etcd' && isEtcd34 ? 'ok' : '2: mutex: session is expired',
      differs({ etcd: 'ok', conclave: '2: election: session is expired' }),
    ]);
  });

  it('elects, proclaims, reports and resigns', async () => {
    const stop = new AbortController();
    expect(statusOf(await server.leader('e'))).toBe('2: election: no leader');
    const observed = server.observe('e', stop.signal);
    const sees = (...values: string[]) =>
      expect.poll(() => observed.map((each) => String(ok(each).kv!.value)), patience).toEqual(values);
    const lease = await server.grant();
    const { leader, header } = ok(await server.campaign('e', lease, 'one'));
    expect(leader).toEqual({
      name: bytes('e'),
      key: bytes(`e/${lease.toString(16)}`),
      rev: header!.revision,
      lease,
    });
    await sees('one');
    const second = server.campaign('e', await server.grant(), 'next');
    await server.untilLength('e', 2);
    ok(await server.proclaim(leader, 'two'));
    expect(ok(await server.campaign('e', lease, 'three')).leader).toEqual(leader);
    await sees('one', 'two', 'three');
    const stale = { ...leader!, rev: leader!.rev + 1n };
    expect(statusOf(await server.proclaim(stale, 'stale'))).toBe('2: election: not leader');
    ok(await server.resign(stale));
    expect(ok(await server.leader('e')).kv).toEqual(ok(observed[2]).kv);
    ok(await server.resign(leader));
    expect(statusOf(await server.proclaim(leader, 'late'))).toBe('2: election: not leader');
    await sees('one', 'two', 'three', 'next');
    ok(await server.resign(ok(await second).leader));
    ok(await server.campaign('e', lease, 'again'));
    await sees('one', 'two', 'three', 'next', 'again');
    stop.abort();
  });

  it('rejects incomplete and oversized requests', async () => {
    const lease = await server.grant();
    const { leader } = ok(await server.campaign('partial', lease, 'v'));
    expect(
      [
        await server.proclaim(undefined, 'v'),
        await server.resign(undefined),
        await server.unlock(bytes('')),
        await server.resign({ ...leader!, key: bytes('') }),
        await server.campaign('large', lease, 'x'.repeat(1_600_000)),
        await server.proclaim({ ...leader!, key: bytes('never/1'), rev: 0n }, 'v'),
      ].map(statusOf),
    ).toEqual([
      '2: "leader" field must be provided',
      '2: "leader" field must be provided',
      failure(3, 'key is not provided'),
      failure(3, 'key is not provided'),
      failure(3, 'request is too large'),
      differs({ etcd: 'ok', conclave: '2: election: not leader' }),
    ]);
    ok(await server.proclaim({ ...leader!, lease: 0n }, 'w'));
    expect((await server.entries('partial'))[0].lease === lease).toBe(
      differs({ etcd: false, conclave: true }),
    );
  });

  describe('over JSON', () => {
    const digits = expect.stringMatching(/^\d+$/) as string;
    const header = { cluster_id: digits, member_id: digits, revision: digits, raft_term: digits };
    const post = async (path: string, body: object) => {
      const response = await server.post(path, body);
      return [response.status, await response.json()] as [number, Record<string, object>];
    };

    it('locks and unlocks, and removes a waiter that disconnects', async () => {
      const [name, key] = [base64('json'), base64('json/10')];
      await server.grant(600n, 16n);
      expect(await post('lock/lock', { name, lease: '16' })).toEqual([200, { header, key }]);
      const disconnect = new AbortController();
      const waiting = server.post(
        'lock/lock',
        { name, lease: String(await server.grant()) },
        disconnect.signal,
      );
      await server.untilLength('json', 2);
      disconnect.abort();
      await expect(waiting).rejects.toThrow();
      await server.untilLength('json', 1);
      expect(await post('lock/unlock', { key })).toEqual([200, { header }]);
      const message = 'etcdserver: requested lease not found';
      expect(await post('lock/lock', { name, lease: 404 })).toMatchObject(
        differs({ etcd: [500, { code: 2, message }], conclave: [404, { code: 5, message }] }),
      );
    });

    it('campaigns, proclaims, observes and resigns', async () => {
      const [name, key, value] = [base64('vote'), base64('vote/11'), base64('b')];
      await server.grant(600n, 17n);
      const [, campaigned] = await post('election/campaign', { name, lease: 17, value: base64('a') });
      expect(campaigned).toEqual({ header, leader: { name, key, rev: digits, lease: '17' } });
      const { leader } = campaigned;
      expect(await post('election/proclaim', { leader, value })).toEqual([200, { header }]);
      const kv = { key, value, create_revision: digits, mod_revision: digits, version: '2', lease: '17' };
      expect(await post('election/leader', { name })).toEqual([200, { header, kv }]);
      const lines = (await server.post('election/observe', { name })).body!.pipeThrough(
        new TextDecoderStream(),
      );
      let line = '';
      for await (const text of lines) if ((line += text).endsWith('\n')) break;
      expect(JSON.parse(line)).toEqual({ result: { header, kv } });
      expect(await post('election/resign', { leader })).toEqual([200, { header }]);
      const message = 'election: no leader';
      expect(await post('election/leader', { name })).toMatchObject([500, { code: 2, message }]);
    });
  });

  it('acts with the permissions of the caller', async () => {
    const lease = await server.grant();
    const { leader } = ok(await server.campaign('theirs', await server.grant(), 'v'));
    await server.must('Auth/RoleAdd', pb.AuthRoleAddRequest, { name: 'app' });
    const perm = { permType: 2, key: bytes('mine/'), range_end: bytes('mine0') };
    await server.must('Auth/RoleGrantPermission', pb.AuthRoleGrantPermissionRequest, { name: 'app', perm });
    for (const name of ['root', 'app']) {
      await server.must('Auth/UserAdd', pb.AuthUserAddRequest, { name, password: name });
      await server.must('Auth/UserGrantRole', pb.AuthUserGrantRoleRequest, { user: name, role: name });
    }
    await server.must('Auth/AuthEnable', pb.AuthEnableRequest, {});
    expect(statusOf(await server.lock('mine', lease))).toBe(failure(3, 'user name is empty'));
    const credentials = { name: 'app', password: 'app' };
    server.token = ok(
      await server.call(
        '/etcdserverpb.Auth/Authenticate',
        pb.AuthenticateRequest,
        credentials,
        pb.AuthenticateResponse,
      ),
    ).token;
    ok(await server.unlock(ok(await server.lock('mine', lease)).key));
    ok(await server.resign(ok(await server.campaign('mine', lease, 'v')).leader));
    const denied = [
      await server.lock('theirs', lease),
      await server.unlock(leader!.key),
      await server.campaign('theirs', lease, 'v'),
      await server.proclaim(leader, 'v'),
      await server.leader('theirs'),
      await server.resign(leader),
    ];
    expect(denied.map(statusOf)).toEqual(denied.map(() => failure(7, 'permission denied')));
  });
});
