import { beforeEach, describe, expect, it } from 'vitest';
import { internalsOf, peekSnapshots } from '../config-internals.js';
import { configClass } from '../model/config-class.js';
import { type ConfigOptions } from '../model/config-options.js';
import { sealSecret } from '../model/secret-keys.js';
import { type Draft, FakeCenter } from '../testing/fake-center.js';

const key = Buffer.alloc(32, 7);
const [old, next] = ['p@ss w0rd', 'second'];
const urlWith = (password: string) => `postgres://shop:${encodeURIComponent(password)}@db/shop`;

let center: FakeCenter;
beforeEach(() => void (center = new FakeCenter()));

/** Encrypts the values whose keys begin with `db`. */
async function release(values: Record<string, unknown>, namespace = 'env', more: Partial<Draft> = {}) {
  const id = { env: 'dev', app: 'shop', namespace };
  const content = JSON.stringify(values, (path, value: unknown) =>
    path.startsWith('db') && typeof value === 'string' ? sealSecret('k1', key, { id, path }, value) : value,
  );
  center.publish({ [namespace]: { content, format: 'json', ...more } });
  await center.clock.advance(10);
}

async function start(values: Record<string, unknown>, options: Partial<ConfigOptions> = {}) {
  await release({ dbPassword: old, ...values });
  const { config } = center.client({ secretKeys: { k1: key }, ...options });
  const read = (paths: readonly string[], namespace = 'env') => {
    const properties = Object.fromEntries(paths.map((path) => [path, { env: path.toUpperCase() }]));
    return config.ref(
      configClass({ name: paths.join(), namespace, properties, validate: (value) => ({ value }) }),
    );
  };
  const pool = async (...paths: string[]) =>
    config.resource(await read(paths), {
      name: paths.join(),
      keys: paths,
      create: () => 0,
      verify: () => true,
      dispose: () => 0,
    });
  const { rotations } = internalsOf(config)!;
  const states = () =>
    rotations
      .of('shop/env', 'shop/env')
      .map(({ path, state, copies = [] }) =>
        [path, state, ...copies.map((each) => `${each.namespace} ${each.path}`)].join(' '),
      );
  return { config, read, pool, states, rotations };
}

describe('a replaced secret', () => {
  it.each([
    old,
    urlWith(old),
    `redis://:${old}@cache`,
    'mongodb://shop:p%40ss%20w0rd@a:1,b:2/shop?replicaSet=x',
    'postgres://shop:p%40ss%20w0rd@/shop?host=/run',
    'jdbc:postgresql://db/shop?password=p%40ss%20w0rd&ssl=true',
    'mysql://db/shop?password=p%40ss%20w0rd&ssl-mode=REQUIRED',
    `host=db password='${old}' user=shop`,
    `Server=db;Password=${old};User Id=shop`,
    `DSN=db;PWD={${old}}`,
    [[{ url: urlWith(old) }]],
  ])('is not confirmed while the process reads %j', async (queue) => {
    const { pool, read, states, rotations } = await start({ queue });
    await Promise.all([pool('dbPassword'), read(['queue'])]);
    await release({ dbPassword: next, queue });
    expect(states()).toEqual(['dbPassword copied shop/env queue']);
    expect(JSON.stringify(rotations.of('shop/env', 'shop/env'))).not.toContain('w0rd');
  });

  it.each([
    `${old}1`,
    old.slice(1),
    `a ${old} b`,
    urlWith(`${old}1`),
    urlWith('p@ss'),
    `postgres://db/${old}`,
  ])('does not match a part, as in %j', async (queue) => {
    const { pool, states } = await start({ queue });
    await Promise.all([pool('dbPassword'), pool('queue')]);
    await release({ dbPassword: next, queue });
    expect(states()).toEqual(['dbPassword closed']);
  });

  it('ignores a copy that the process does not read, and finds one in another namespace or a variable', async () => {
    await release({ url: urlWith(old) }, 'jobs');
    const { pool, read, states } = await start({ unread: old }, { environment: { LOCAL: urlWith(old) } });
    await pool('dbPassword');
    await release({ dbPassword: next, unread: old });
    expect(states()).toEqual(['dbPassword closed']);
    await Promise.all([read(['url'], 'jobs'), read(['local'])]);
    expect(states()).toEqual(['dbPassword copied shop/env local shop/jobs url']);
  });

  it('is closed only when the resource of its copy has switched and drained', async () => {
    const { pool, states } = await start({ queue: urlWith(old) });
    const [, queue] = [await pool('dbPassword'), await pool('queue')];
    await release({ dbPassword: next, queue: urlWith(old) });
    const job = queue.hold();
    await release({ dbPassword: next, queue: urlWith(next) });
    expect(states()).toEqual(['dbPassword open', 'queue open']);
    job.release();
    await center.clock.advance(1);
    expect(states()).toEqual(['dbPassword closed', 'queue closed']);
  });

  it.each([[[]], [['queue']]])(
    'stays unconfirmed when a copy without a resource changes (restart-only: %j)',
    async (restartOnly) => {
      const { pool, read, states } = await start({ queue: urlWith(old) }, { restartOnly });
      await Promise.all([pool('dbPassword'), read(['queue'])]);
      await release({ dbPassword: next, queue: urlWith(next) });
      expect(states()).toEqual(['dbPassword copied shop/env queue']);
    },
  );

  it('is reported by a process that reads only its copy', async () => {
    const { pool, states } = await start({ queue: urlWith(old), dbOther: 'a' });
    await pool('queue');
    await release({ dbPassword: next, queue: urlWith(old), dbOther: 'b' });
    expect(states()).toEqual(['dbPassword copied shop/env queue']);
  });

  it('is reported by a process that reads it only from snapshot$', async () => {
    const { config, read, states } = await start({ size: 1 });
    await read(['size']);
    config.snapshot$().subscribe();
    await release({ dbPassword: next, size: 1 });
    expect(states()).toEqual(['dbPassword no-resource']);
  });

  it('is not reported because the SDK itself waits for a snapshot', async () => {
    const { config, read, states } = await start({ size: 1 });
    await read(['size']);
    peekSnapshots(config).subscribe();
    await release({ dbPassword: next, size: 1 });
    expect(states()).toEqual([]);
  });

  it('keeps the user name of the same login unconfirmed too', async () => {
    const { pool, states } = await start({ dbUser: 'a', dbCache: 'x', queue: urlWith(old) });
    await Promise.all([pool('dbUser', 'dbPassword'), pool('dbCache'), pool('queue')]);
    await release({ dbPassword: next, dbUser: 'b', dbCache: 'y', queue: urlWith(old) });
    expect(states()).toEqual([
      'dbPassword copied shop/env queue',
      'dbUser copied shop/env queue',
      'dbCache closed',
    ]);
  });

  it('is untested, with its user name, until a resource has verified the new one', async () => {
    const { config, read, pool, states } = await start({ user: 'a' });
    await config.resource(await read(['user', 'dbPassword']), {
      name: 'lazy',
      create: () => 0,
      dispose: () => 0,
    });
    await release({ dbPassword: next, user: 'b' });
    expect(states()).toEqual(['dbPassword untested', 'user untested']);
    await pool('dbPassword');
    expect(states()).toEqual(['dbPassword closed', 'user closed']);
  });

  it('counts the password of a replaced URL', async () => {
    const pooler = urlWith('shared').replace('@db', '@pooler');
    const { pool, states } = await start({ dbUrl: urlWith('shared'), pooler });
    await Promise.all([pool('dbUrl'), pool('pooler')]);
    await release({ dbPassword: old, dbUrl: urlWith(next), pooler });
    expect(states()).toEqual(['dbUrl copied shop/env pooler']);
  });

  it('is still known after a later rollout was aborted', async () => {
    const { pool, states } = await start({ queue: old });
    await Promise.all([pool('dbPassword'), pool('queue')]);
    await release({ dbPassword: next, queue: old });
    const gray = { rule: 'canary', match: { instances: ['pod-1'] } };
    await release({ dbPassword: 'third', queue: old }, 'env', { gray });
    expect(states()).toEqual(['dbPassword closed']);
    center.remove('/conclave/config/dev/shop/env/gray/canary');
    await center.clock.advance(10);
    expect(states()).toEqual(['dbPassword copied shop/env queue']);
  });
});
