import { type ConclaveClient } from '@conclave/client';
import { beforeAll, describe, expect, it } from 'vitest';
import { password, useFixture } from '../behavior-fixture.js';

const env = 'dev';

const fixture = useFixture();
const center = fixture.api;

beforeAll(async () => {
  await center.createEnv({ name: env });
  await center.createApp({ name: 'shop' });
});

function pod(instanceId: string, token?: string): ConclaveClient {
  const [username = '', secret = ''] = token?.split(':') ?? [];
  const auth = token === undefined ? undefined : { username, password: secret };
  return fixture.instance({ app: 'shop', env, instanceId }, { scope: 'app', auth });
}

async function conclave(words: string): Promise<string> {
  const { code, stdout, stderr } = await fixture.cli(words);
  return code === 0 ? stdout.toString() : `exit ${code}: ${stderr}`;
}

/** A token as earlier releases created it: without its app scope. */
async function olderToken(): Promise<{ readonly name: string; readonly token: string }> {
  const created = await center.createAppToken({ app: 'shop', env, rights: [] });
  await fixture.run(`role revoke-permission ${created.name} --prefix /conclave/scopes/dev/shop/`);
  return created;
}

describe('the CLI', () => {
  it('shows and removes the holder of a lock that another etcd client took', async () => {
    const client = fixture.client();
    const { id: lease } = await client.leases.grant({ ttl: '1m' });
    const { revision } = await client.kv.put(`go/locks/job/${lease.toString(16)}`, 'go\u001b[2J', { lease });
    await conclave('locks add-prefix go/');
    const listed = await conclave('locks list job');
    expect(listed).toMatch(new RegExp(`job +global go/ +go\\S+ +${revision} +0 .* go/locks/job\n`));
    expect(listed).not.toContain('\u001b');
    const release = `locks force-release job --scope global --key-prefix go/ --token ${revision} --reason stuck`;
    expect(await conclave(release)).toContain('may still be running');
    expect(await conclave(release)).toMatch(/^exit 3: .*nothing was changed/s);
    expect((await client.leases.timeToLive(lease)).remainingSeconds).toBeGreaterThan(0n);
  });

  it('finds the scope of a unique name, and the environment that has entries', async () => {
    await center.createEnv({ name: 'stage' });
    const { locks } = pod('pod-4');
    for (const name of ['nightly', 'nightly-2']) await locks.mutex(name).acquire();
    expect(await conclave('locks show nightly')).toContain(
      'etcd name: /conclave/scopes/dev/shop/locks/nightly\n',
    );
    await locks.mutex('nightly', { scope: 'env' }).acquire();
    expect(await conclave('locks show nightly')).toMatch(/^exit 2: .*--scope env or --app shop/s);
    expect(await conclave('jobs show nightly')).toMatch(/^exit 2: .*'nightly'.*conclave jobs list/s);
    expect(await fixture.run('locks list nightly --env stage')).toContain(
      'dev has 3 matches; pass --env dev',
    );
    expect(await conclave('locks show nightly-2 --env stage')).toMatch(/^exit 2: .*pass --env dev/s);
    expect(await conclave('locks show nightly --app shop --env stgae')).toMatch(
      /^exit 2: .*pass --env dev.*there is no environment 'stgae'/s,
    );
    for (const group of ['locks', 'jobs'])
      expect(await conclave(`${group} list --env stgae`)).toMatch(/^exit 2: .*no environment 'stgae'/s);
  });

  it('lists locks in an environment that is not in the catalog', async () => {
    await fixture.client().kv.put('/conclave/scopes/lab/shop/locks/trial/1', '');
    expect(await conclave('locks list --env lab')).toMatch(/^trial +app shop/m);
    expect(await conclave('locks list other --env lab')).toMatch(/^NAME/);
  });

  it('lists semaphores and multi-locks, and releases all names of a holder', async () => {
    const { locks } = pod('pod-3');
    for (const limit of [2, 3]) await locks.semaphore('export', { limit }).acquire();
    expect(await conclave('locks list export')).toContain('(semaphore, limit 2) +1');
    expect(await conclave('locks show export --app shop')).toMatch(/limit \(2, 3\)[^]*\nholder .*\nholder /);
    const mutex = locks.mutex(
      Array.from({ length: 32 }, (_, at) => `row/${10 + at}`),
      { migrateFrom: 'global' },
    );
    const { token } = await mutex.acquire();
    expect(await conclave('locks list row/11 --app shop')).toContain(
      '(with row/10 + row/12 + row/13 + 28 more, migrating)',
    );
    expect(await conclave(`locks force-release row/11 --app shop --token ${token} --reason stuck`)).toMatch(
      /^removed/,
    );
    expect(await mutex.queue()).toEqual([]);
  });

  it('steps a leader down, and lists services as JSON', async () => {
    const [first, second] = [pod('pod-4'), pod('pod-5')];
    const { term } = await first.elections.election('main', { value: 'first' }).campaign();
    const next = second.elections.election('main', { value: 'second' }).campaign();
    await expect
      .poll(async () => (await center.coordination.elections({ env, contended: true })).total)
      .toBe(1);
    await conclave(`elections step-down main --app shop --token ${term} --reason stuck`);
    await next;
    expect(await conclave('elections show main --app shop')).toMatch(/\nleader [^]*FORMER LEADER.*\nfirst /);
    await first.services.register('web', { address: 'http://a' });
    expect(JSON.parse(await conclave('services list --json'))).toMatchObject({
      items: [{ address: 'http://a' }],
    });
  });
});

describe('with authentication', () => {
  it('a new token covers its app scope only, and the list marks a token without that permission', async () => {
    const older = await olderToken();
    const created = (await conclave('tokens create shop')).trim();
    await center.createAdministrator({ password });
    await center.enableAuthentication({ mayShutOut: 100 });
    const [fresh, old] = [pod('pod-6', created), pod('pod-7', older.token)];
    const denied = { code: 'unauthorized' };
    await fresh.locks.mutex('new').acquire();
    await fresh.locks.semaphore('pool', { limit: 2 }).acquire();
    await expect(fresh.locks.mutex('new', { scope: 'env' }).acquire()).rejects.toMatchObject(denied);
    await expect(old.locks.mutex('old').acquire()).rejects.toMatchObject(denied);

    const { stdout, stderr } = await fixture.cli(`tokens list --user root:${password}`);
    expect(stdout.toString()).toMatch(new RegExp(`${older.name} .* lacks app scope`));
    expect(stdout.toString()).toMatch(new RegExp(`${created.split(':')[0]} .* current`));
    expect(stderr).toContain('create a new token');
  });
});
