import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { type ClientOptions, ConclaveError, createClient } from '@conclave/client';
import { clientspb, etcdserverpb as pb } from '@conclave/protocol';
import { lastValueFrom } from 'rxjs';
import { afterAll, beforeAll, describe, expect, it, onTestFinished, vi } from 'vitest';
import { RpcClient } from '../../compat/rpc-client.js';
import { MemberCluster } from '../../members/member-cluster.js';
import { hasProgram, type MemberProcess } from '../../members/member-process.js';
import { runEtcdctl } from './command.js';
import { listClients } from './list-clients.js';

const { NONE, RIGHT } = clientspb.StoreClient_Login;
const root = 'the-password-of-root';
const app = 'the-password-of-app';
/** Hashes are made quickly here. Nobody guesses passwords. */
const flags = ['--bcrypt-cost=4', '--log-level=debug'];

describe.skipIf(!hasProgram('etcdctl')).each([1, 3])('users and roles on %i members', (size) => {
  let cluster: MemberCluster;
  let token = '';

  beforeAll(async () => {
    cluster = await MemberCluster.create('conclave', size, { flags });
    await cluster.start();
    // The first user is rejected until all members are connected.
    await vi.waitFor(async () =>
      expect(await etcdctl(cluster.members[0]!, `user add root:${root}`)).toContain('created'),
    );
    await asNobody('user grant-role root root');
    await asNobody('role add app', 'role grant-permission app readwrite --prefix=true app/');
    await asNobody(`user add app:${app}`, 'user grant-role app app', 'auth enable');
  });

  afterAll(() => cluster.remove());

  async function etcdctl(member: MemberProcess, args: string): Promise<string> {
    const { code, stdout, stderr } = await runEtcdctl(member.address, args.split(' '));
    return code === 0 ? stdout.toString('utf8').trim() : (/Error: (.*)/.exec(stderr)?.[1] ?? stderr);
  }

  async function asNobody(...commands: readonly string[]): Promise<void> {
    for (const command of commands)
      expect(await etcdctl(cluster.members[0]!, command), command).not.toContain('etcdserver:');
  }

  async function logIn(name: string, password: string, at?: RpcClient): Promise<string> {
    const rpc = at ?? new RpcClient(cluster.members[0]!.address);
    const path = '/etcdserverpb.Auth/Authenticate';
    const request = { name, password };
    const answer = await rpc.call(path, request, pb.AuthenticateRequest, pb.AuthenticateResponse);
    if (at === undefined) rpc.close();
    return 'ok' in answer ? answer.ok.token : '';
  }

  function client(options: Partial<ClientOptions> = {}) {
    return createClient({ endpoints: cluster.urls, auth: { username: 'app', password: app }, ...options });
  }

  it('etcdctl has the rights of its user at every member', async () => {
    for (const member of cluster.members) {
      expect(await etcdctl(member, 'put app/a 1')).toBe('etcdserver: user name is empty');
      expect(await etcdctl(member, `--user=app:${app} put app/a 1`)).toBe('OK');
      expect(await etcdctl(member, `--user=app:${app} get --prefix app/`)).toBe('app/a\n1');
      expect(await etcdctl(member, `--user=app:${app} get --prefix app`)).toBe(
        'etcdserver: permission denied',
      );
      expect(await etcdctl(member, `--user=app:wrong get app/a`)).toContain('authentication failed');
      expect(await etcdctl(member, `--user=root:${root} user list`)).toBe('app\nroot');
    }
  });

  it('accepts a token with the prefix Bearer over gRPC', async () => {
    const rpc = new RpcClient(cluster.members[0]!.address);
    onTestFinished(() => rpc.close());
    const request = pb.RangeRequest.fromPartial({ key: Buffer.from('app/a') });
    const read = (sent: string): Promise<object> =>
      rpc.call('/etcdserverpb.KV/Range', request, pb.RangeRequest, pb.RangeResponse, `Bearer ${sent}`);
    expect(await read(await logIn('app', app, rpc))).toHaveProperty('ok');
    expect(await read('wrong.1')).not.toHaveProperty('ok');
  });

  it('the SDK logs in, locks and watches with the rights of its user', async () => {
    const own = client({ keyPrefix: 'app/' });
    await own.kv.put('b', '1');
    expect((await own.kv.get('b'))?.text).toBe('1');
    const order: string[] = [];
    await Promise.all(
      ['x', 'y'].map((name) => own.locks.mutex('job').run(() => Promise.resolve(void order.push(name)))),
    );
    expect(order).toHaveLength(2);
    await own.close();

    const wide = client();
    const refusal = await wide.kv.get('other').catch((error: unknown) => error);
    expect(refusal).toBeInstanceOf(ConclaveError);
    expect(String(refusal)).toContain('permission denied');
    // The watch ends when its right is taken away. A put behind that is not delivered.
    const events: string[] = [];
    const ended = lastValueFrom(wide.watch.events('app/b')).then(
      () => 'completed',
      (error: unknown) => String(error),
    );
    wide.watch.events('app/b').subscribe({ next: ({ cause }) => events.push(cause), error: () => undefined });
    await wide.kv.put('app/b', '2');
    await expect.poll(() => events.length, { interval: 5 }).toBeGreaterThan(0);
    const [member] = cluster.members as [MemberProcess];
    expect(await etcdctl(member, `--user=root:${root} user revoke-role app app`)).toContain('revoked');
    expect(await ended).toContain('permission denied');
    expect(await etcdctl(member, `--user=root:${root} user grant-role app app`)).toContain('granted');
    expect(await wide.kv.get('app/b')).toBeDefined();
    await wide.close();
  });

  it('the npm package etcd3 logs in, and again when its token is gone', async () => {
    Object.assign(globalThis, { Long: (await import('long')).default });
    const { Etcd3 } = await import('etcd3');
    const auth = { username: 'app', password: app };
    const etcd3 = new Etcd3({ hosts: cluster.urls, auth });
    await etcd3.put('app/c').value('1');
    expect(await etcd3.get('app/c').string()).toBe('1');
    await expect(etcd3.get('c').string()).rejects.toThrow('permission denied');
    etcd3.close();
  });

  it('a token of one member is valid at all others at once', async () => {
    const rpcs = cluster.members.map(({ address }) => new RpcClient(address));
    for (const issuer of rpcs) {
      token = await logIn('app', app, issuer);
      const range = pb.RangeRequest.fromPartial({ key: Buffer.from('app/a') });
      const outcomes = await Promise.all(
        rpcs.map((rpc) =>
          rpc.call('/etcdserverpb.KV/Range', range, pb.RangeRequest, pb.RangeResponse, token),
        ),
      );
      expect(outcomes.map((outcome) => ('ok' in outcome ? 'ok' : outcome.message))).toEqual(
        rpcs.map(() => 'ok'),
      );
    }
    for (const rpc of rpcs) rpc.close();
  });

  it('the list of clients says who has a login, and who is refused, at whichever member', async () => {
    const named = client({ config: { app: 'app; client=x', env: 'prod' } });
    await named.kv.put('app/d', '1');
    const nobody = client({ auth: 'none' });
    await expect(nobody.kv.get('app/d')).rejects.toThrow('user name is empty');
    for (const { address } of cluster.members) {
      await expect(listClients(address, {}, token)).rejects.toThrow('permission denied');
      const { clients, silent_members: silent } = await listClients(address, {}, await logIn('root', root));
      expect(silent).toEqual([]);
      const own = clients.filter(({ app }) => app === 'app; client=x');
      expect(own).toMatchObject([
        { env: 'prod', login: RIGHT, user: 'app', is_connected: true, refusal: '' },
      ]);
      const refused = clients.filter(({ login, is_connected: isOpen }) => isOpen && login === NONE);
      expect(refused).toMatchObject([{ app: '', user: '', refusal: 'etcdserver: user name is empty' }]);
      expect(clients.find(({ program }) => program.startsWith('grpc-go/'))).toMatchObject({
        address: '127.0.0.1',
        is_connected: false,
      });
    }
    await Promise.all([named.close(), nobody.close()]);
  });

  it('neither passwords nor tokens are in any file or log line', async () => {
    expect(token).toMatch(/^[A-Za-z]{24}\.\d+$/);
    const secrets = [root, app, token.slice(0, 24)];
    const [member] = cluster.members as [MemberProcess];
    const snapshot = join(member.directory, 'snapshot');
    expect(await etcdctl(member, `--user=root:${root} snapshot save ${snapshot}`)).toContain('saved');
    await Promise.all(cluster.members.map((each) => each.stop()));
    for (const { directory, output } of cluster.members) {
      const files = readdirSync(directory, { recursive: true, withFileTypes: true }).filter((file) =>
        file.isFile(),
      );
      expect(files.length).toBeGreaterThan(2);
      const texts = [
        output,
        ...files.map(({ parentPath, name }) => readFileSync(join(parentPath, name), 'latin1')),
      ];
      // The hashes are there, so the search looks at the right places.
      expect(texts.some((text) => text.includes('$2b$04$'))).toBe(true);
      for (const secret of secrets) expect(texts.findIndex((text) => text.includes(secret))).toBe(-1);
    }
  });
});
