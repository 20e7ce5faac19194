import { decodeRelease, encodeRelease, releaseKey } from '@conclave/config-model';
import { beforeEach, describe, expect, it } from 'vitest';
import { configClass } from '../model/config-class.js';
import { internal, type InternalConfigOptions, type StartMode } from '../model/config-options.js';
import { FakeCenter } from '../testing/fake-center.js';

const Login = configClass({ name: 'Login', namespace: 'db', validate: (value) => ({ value }) });

let center: FakeCenter;
let pid = 0;
const release = (password: string, size = 1) =>
  center.publish({ db: { content: `password: ${password}\nsize: ${size}\n` } });

/** Runs one process, for which the database accepts only this password. Returns its builds. */
async function run(accepted: string, mode?: StartMode): Promise<string[]> {
  const process = { program: 'main', pid: (pid += 1), startedAt: pid, isAlive: () => false };
  const client = center.client({
    start: { up: 'manual', mode },
    [internal]: { process },
  } as Partial<InternalConfigOptions>);
  const builds = new Set<string>();
  await client.config
    .resource(await client.config.ref(Login), {
      name: 'pool',
      keys: ['password'],
      create: ({ password }, { purpose }) => (builds.add(`${purpose} ${password as string}`), password),
      verify: (password) => password === accepted,
      dispose() {},
    })
    .then(
      () => client.markUp(),
      () => builds.add('exit'),
    );
  await center.clock.advance(2_000);
  await Promise.all([client.close(), center.clock.advance(2_000)]);
  return [...builds];
}

beforeEach(async () => {
  center = new FakeCenter();
  release('older');
  release('old');
  await run('old');
});

describe('after a resource has failed a start', () => {
  it('the next start uses the last release that ran, and then tries the current one', async () => {
    release('new');
    expect(await run('old')).toEqual(['start new', 'exit']);
    for (let round = 0; round < 3; round++) expect(await run('old')).toEqual(['start old', 'release new']);
    expect([await run('new'), await run('new')]).toEqual([['start old', 'exit'], ['start new']]);
    expect(center.warnings.map(({ message }) => message)).toContainEqual(
      expect.stringContaining("starting with release 2 of 'db'"),
    );
  });

  it('starts alternate, because the old password may be revoked', async () => {
    release('new');
    await run('none');
    expect([await run('new'), await run('new')]).toEqual([['start old', 'exit'], ['start new']]);
  });

  it('a later release gets its own start', async () => {
    release('typo');
    await run('new');
    release('new');
    expect(await run('new')).toEqual(['start new']);
  });

  it('nothing falls back if the release did not change the values of the resource', async () => {
    release('old', 2);
    await run('none');
    await run('old');
    expect(center.warnings.map(({ code }) => code)).not.toContain('started-from-cache');
  });

  it('nothing falls back under require-live', async () => {
    release('new');
    await run('old');
    expect(await run('old', 'require-live')).toEqual(['start new', 'exit']);
  });

  it('nothing falls back to a release that was rolled back', async () => {
    release('older');
    const [{ kv }, key] = [
      center.world.client(),
      releaseKey({ env: 'dev', app: 'shop', namespace: 'db' }, 3n),
    ];
    await kv.put(key, encodeRelease({ ...decodeRelease((await kv.get(key))!.text), restores: 1n }));
    await run('old');
    expect(await run('old')).toEqual(['start older', 'exit']);
  });
});
