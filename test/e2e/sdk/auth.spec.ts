import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type ClientWarning, createClient, type RevisionBatch } from '@conclave/client';
import { afterAll, describe, expect, it, vi } from 'vitest';
import { hasProgram } from '../../members/member-process.js';
import { etcdctl } from '../../members/etcdctl.js';
import { type Fixture } from '../../members/member-fixture.js';
import { hasEtcdctl, targets } from '../../members/targets.js';
import { ownMember } from './test-members.js';

const folder = mkdtempSync(join(tmpdir(), 'conclave-auth-'));
afterAll(() => rmSync(folder, { recursive: true }));

/**
 * Creates the users root and app, where app may do everything under `app/`, and enables authentication. From
 * now on calls need a token.
 */
function enableAuth(fixture: Fixture): void {
  etcdctl(fixture.address, 'user', 'add', 'root:secret');
  etcdctl(fixture.address, 'user', 'grant-role', 'root', 'root');
  etcdctl(fixture.address, 'role', 'add', 'app');
  etcdctl(fixture.address, 'role', 'grant-permission', '--prefix=true', 'app', 'readwrite', 'app/');
  etcdctl(fixture.address, 'user', 'add', 'app:one');
  etcdctl(fixture.address, 'user', 'grant-role', 'app', 'app');
  etcdctl(fixture.address, 'auth', 'enable');
}

const asRoot = ['--user', 'root:secret'];
const auth = { username: 'app', password: 'one' };

async function post(
  fixture: Fixture,
  path: string,
  body: object,
  token?: string,
): Promise<Record<string, unknown>> {
  const headers: Record<string, string> = token === undefined ? {} : { authorization: token };
  const answer = await fetch(`${fixture.member.ownUrl}/v3/${path}`, {
    method: 'POST',
    headers,
    body: JSON.stringify(body),
  });
  return (await answer.json()) as Record<string, unknown>;
}

async function logIn(fixture: Fixture): Promise<string> {
  const { token } = await post(fixture, 'auth/authenticate', { name: 'app', password: 'one' });
  return token as string;
}

/**
 * Resolves when all tokens that were not used since the call have expired. Using a token prolongs it. So each
 * check uses another one of the tokens that were issued at the beginning.
 */
async function tokensExpired(fixture: Fixture): Promise<void> {
  const witnesses = await Promise.all(Array.from({ length: 50 }, () => logIn(fixture)));
  const key = Buffer.from('app/').toString('base64');
  await vi.waitUntil(
    async () => {
      const token = witnesses.pop();
      if (token === undefined) throw new Error('the tokens do not expire');
      return (await post(fixture, 'kv/range', { key }, token))['code'] === 16;
    },
    { interval: 200, timeout: 120_000 },
  );
}

function jwtFlags(): string {
  const [priv, pub] = [join(folder, 'jwt.key'), join(folder, 'jwt.pub')];
  execFileSync('openssl', ['genrsa', '-out', priv, '2048'], { stdio: 'ignore' });
  execFileSync('openssl', ['rsa', '-in', priv, '-pubout', '-out', pub], { stdio: 'ignore' });
  return `--auth-token=jwt,pub-key=${pub},priv-key=${priv},sign-method=RS256,ttl=10m`;
}

const quick = ['--bcrypt-cost=4'];

describe.runIf(hasProgram('etcd') && hasEtcdctl)('authentication on etcd', () => {
  it('goes on over the expiry of its token, with a watch and a lock, and over a restart that forgets it', async () => {
    const fixture = await ownMember('etcd', [...quick, '--auth-token-ttl=1']);
    enableAuth(fixture);
    const client = fixture.client({ auth, requestTimeout: '20s', keyPrefix: 'app/' });
    const batches: RevisionBatch[] = [];
    client.watch.events('k', { prefix: true }).subscribe((batch) => batches.push(batch));
    const seen = (): string[] =>
      batches.flatMap(({ changes }) =>
        changes.map((change) => (change.type === 'put' ? `${change.key}` : '-')),
      );
    const lock = await client.locks.mutex('m').acquire({ wait: '10s' });
    await client.kv.put('k1', '1');
    await expect.poll(seen).toHaveLength(1);
    await tokensExpired(fixture);
    await client.kv.put('k2', '2');
    await expect.poll(seen).toHaveLength(2);
    await fixture.crashAndRestart();
    await client.kv.put('k3', '3');
    await expect.poll(seen).toHaveLength(3);
    expect(seen()).toEqual(['k1', 'k2', 'k3']);
    lock.assertHeld();
    const guarded = await lock.guardTxn((txn) => txn).catch((error: unknown) => error);
    expect(guarded).toMatchObject({ succeeded: true });
    await lock.release();
  });

  it('a waiter for a lock gets it although its token expired while it waited', async () => {
    const fixture = await ownMember('etcd', [...quick, '--auth-token-ttl=1']);
    enableAuth(fixture);
    const [first, second] = [0, 1].map(() => fixture.client({ auth, keyPrefix: 'app/' }));
    const held = await first?.locks.mutex('m').acquire();
    const waiting = second?.locks.mutex('m').acquire({ wait: 'forever' });
    await expect.poll(() => first?.locks.mutex('m').queue()).toHaveLength(2);
    await tokensExpired(fixture);
    await held?.release();
    const granted = await waiting;
    granted?.assertHeld();
    await granted?.release();
  });

  it('says what it may not do, at once and for ever, for calls and for watches', async () => {
    const fixture = await ownMember('etcd', quick);
    enableAuth(fixture);
    const client = fixture.client({ auth });
    await client.kv.put('app/k', '1');
    const denied = { name: 'UnauthorizedError', code: 'unauthorized', reason: 'PermissionDenied' };
    await expect(client.kv.put('other', '1')).rejects.toMatchObject(denied);
    await expect(client.kv.get('other')).rejects.toMatchObject(denied);
    const watch = new Promise((_, reject) => {
      client.watch.events('other', { fromRevision: 1n, trackKeys: false }).subscribe({ error: reject });
    });
    await expect(watch).rejects.toMatchObject(denied);
    await client.kv.put('app/k', '2');
  });

  it('without credentials, or with wrong ones, every call says so', async () => {
    const fixture = await ownMember('etcd', quick);
    enableAuth(fixture);
    const nobody = fixture.client();
    await expect(nobody.kv.get('app/k')).rejects.toMatchObject({
      name: 'UnauthorizedError',
      reason: 'UserEmpty',
      message: expect.stringContaining('auth') as string,
    });
    const wrong = fixture.client({ auth: { ...auth, password: 'two' } });
    for (let i = 0; i < 3; i += 1) {
      await expect(wrong.kv.put('app/k', '1')).rejects.toMatchObject({ reason: 'AuthFailed' });
    }
  });

  it('a changed password locks out clients with the old one, but not those with the new one', async () => {
    const fixture = await ownMember('etcd', quick);
    enableAuth(fixture);
    let password = 'one';
    const told = fixture.client({ auth: { username: 'app', password: () => Promise.resolve(password) } });
    const untold = fixture.client({ auth });
    await Promise.all([told.kv.put('app/a', '1'), untold.kv.put('app/b', '1')]);
    const asked = { input: 'two\n', env: { ...process.env, ETCDCTL_API: '3' } };
    const change = [
      '--endpoints',
      fixture.address,
      ...asRoot,
      'user',
      'passwd',
      '--interactive=false',
      'app',
    ];
    execFileSync('etcdctl', change, asked);
    password = 'two';
    await told.kv.put('app/a', '2');
    await expect(untold.kv.put('app/b', '2')).rejects.toMatchObject({ reason: 'AuthFailed' });
  });

  it('takes a new signed token when the users and roles have changed', async () => {
    const fixture = await ownMember('etcd', [...quick, jwtFlags()]);
    enableAuth(fixture);
    const client = fixture.client({ auth });
    await client.kv.put('app/k', '1');
    for (const role of ['r1', 'r2', 'r3']) {
      etcdctl(fixture.address, ...asRoot, 'role', 'add', role);
      const results = await Promise.all([client.kv.put('app/k', role), client.kv.get('app/k')]);
      expect(results).toHaveLength(2);
    }
    expect((await client.kv.get('app/k'))?.text).toBe('r3');
  });

  it('uses tokens that a function gives', async () => {
    const fixture = await ownMember('etcd', [...quick, jwtFlags()]);
    enableAuth(fixture);
    let asked = 0;
    const token = (): Promise<string> => {
      asked += 1;
      return logIn(fixture);
    };
    const client = fixture.client({ auth: { token } });
    await client.kv.put('app/k', '1');
    etcdctl(fixture.address, ...asRoot, 'role', 'add', 'another');
    await client.kv.put('app/k', '2');
    expect(asked).toBe(2);
  });
});

describe.each(targets)('credentials for %s without authentication', (kind) => {
  it('are not needed, which the application is told', async () => {
    const fixture = await ownMember(kind);
    const warnings: ClientWarning[] = [];
    const client = createClient({
      endpoints: [fixture.member.url],
      auth,
      onWarning: (warning) => warnings.push(warning),
    });
    await client.kv.put('k', '1');
    expect(warnings.map(({ code }) => code)).toEqual(['auth-not-enabled']);
    await client.close();
  });
});
