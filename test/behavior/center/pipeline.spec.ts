import { encodeInstance, instanceKey } from '@conclave/config-model';
import { beforeAll, describe, expect, it } from 'vitest';
import { codeWith } from '../../docs/markdown.js';
import { Retries } from '../../e2e/center/retries.js';
import { useFixture } from '../behavior-fixture.js';

const env = 'prod';
const fixture = useFixture();
const center = fixture.admin({ author: { kind: 'program', name: 'test' } });

beforeAll(() => center.createEnv({ name: env, isProduction: false }));

const config = (line: string) => fixture.config(...line.split(' '), '--env', env);
const set = (app: string, namespace: string, max: number) =>
  center.editDraft({ env, app, namespace }, { set: { 'retry.max': max } });

async function publish(app: string, namespace: string, max: number) {
  await set(app, namespace, max);
  await center.release({ env, documents: [{ app, namespace }] });
}

async function current(app: string, namespace = 'billing') {
  const state = (await center.namespace({ env, app, namespace })).current;
  return `release ${state?.release}, ${/max: \d+/.exec(state?.content ?? '')?.[0]}`;
}

/** `billing` and `limits` have one release each, and `fresh` has none. */
async function createApp(app: string) {
  await center.createApp({ name: app });
  for (const name of ['billing', 'limits', 'fresh']) await center.createNamespace(app, { name });
  for (const name of ['billing', 'limits']) await publish(app, name, 1);
}

async function startInstance(app: string) {
  await fixture.instance({ app, env }).config.ref(Retries);
  await expect.poll(() => center.progress({ env, app, namespace: 'billing' })).toMatchObject({ applied: 1 });
}

describe('a rerun pipeline', () => {
  it('releases once, also with a script that rolls back on any error', async () => {
    await createApp('shop');
    await startInstance('shop');
    const sample = await codeWith('docs/guides/access.md', 'set -eu');
    // This environment is not marked as production, so it needs the flags that the manual names for that case.
    const documented = `${sample} --bake 1s --wait --rollback-on-failure`;
    const legacy = documented.replace('--rollback-on-failure', '|| conclave config rollback shop/billing');
    for (const script of [documented, documented, legacy]) {
      expect(await fixture.script(script)).toMatchObject({ code: 0 });
      expect(await current('shop')).toBe('release 2, max: 5');
    }
  });

  it('releases the namespaces that changed', async () => {
    await createApp('mixed');
    await set('mixed', 'limits', 2);
    const { stdout } = await config('release mixed/billing mixed/limits --output json');
    expect(JSON.parse(stdout.toString())).toMatchObject({
      documents: [{ namespace: 'limits', release: '2' }],
      skipped: [{ namespace: 'billing' }],
    });
  });
});

describe('an invalid command line', () => {
  beforeAll(async () => {
    await createApp('bad');
    await publish('bad', 'billing', 2);
    await set('bad', 'billing', 3);
  });

  it.each([
    ['release bad/billing bad/limitz', "'bad/limitz' does not exist"],
    ['release bad/billing --env=prdo', "no environment 'prdo'"],
    ['release bad/billing --wait 95', '--wait 95'],
    ['release bad/billing --timeout soon', '--timeout soon'],
    ['release bad/billing --skip-rollback=', 'needs a reason'],
    ['release bad/billing --expect-errors=', 'needs a reason'],
    ['release bad/billing --bake long', '--bake long'],
    ['rollback bad/billing --wait all', '--wait all'],
    ['rollback bad/billing --to last', '--to last'],
    ['set other/main a\\b=1 --create', 'backslash'],
    ['set bad/billing --unset retry.max a=1', 'before --unset'],
  ])('exits with 2 and writes nothing: %s', async (line, message) => {
    const snapshot = () =>
      Promise.all([center.apps(), center.namespace({ env, app: 'bad', namespace: 'billing' })]);
    const before = await snapshot();
    const [command = '', ...words] = line.split(' ');
    const { code, stderr } = await fixture.config(command, '--env', env, ...words);
    expect([code, stderr]).toEqual([2, expect.stringContaining(message)]);
    expect(await snapshot()).toEqual(before);
  });
});

describe('--rollback-on-failure', () => {
  it('undoes the whole group except for first releases, on every run', async () => {
    await createApp('undo');
    await startInstance('undo');
    for (const release of [3, 5]) {
      for (const namespace of ['fresh', 'limits', 'billing']) await set('undo', namespace, 50);
      const { code } = await config(
        'release undo/fresh undo/limits undo/billing --wait 100% --rollback-on-failure --override-check test',
      );
      expect(code).toBe(4);
      expect(await current('undo')).toBe(`release ${release}, max: 1`);
      expect(await current('undo', 'limits')).toBe(`release ${release}, max: 1`);
      expect(await current('undo', 'fresh')).toBe('release 1, max: 50');
    }
  });

  it('needs no waiting command, and both a rerun and `verdict` attach to the result', async () => {
    await createApp('late');
    const client = fixture.client({ onWarning: () => undefined, config: { app: 'late', env, cache: false } });
    let fail = (): void => undefined;
    client.config.onChange(await client.config.ref(Retries), async ({ current: { max } }) => {
      if (max === 2) await new Promise((_, reject) => (fail = () => reject(new RangeError('unusable'))));
    });
    await expect.poll(() => center.instances(env, 'late')).toHaveLength(1);
    expect((await config('verdict late/billing')).code).toBe(0);
    await set('late', 'billing', 2);
    expect(await config('release late/billing --rollback-on-failure')).toMatchObject({ code: 0 });
    const rerun = fixture.begin('release', 'late/billing', '--wait', '--env', env);
    await expect.poll(() => rerun.stderr).toContain('applied 0 of 1');
    fail();
    expect(await rerun.exitCode).toBe(4);
    const { code, stdout } = await config('verdict late/billing --json');
    expect([code, JSON.parse(stdout.toString())]).toMatchObject([
      4,
      {
        verdict: { state: 'failed' },
        progress: [
          { release: '2', applied: 0, rejected: 1, failed: 1, laggards: [{ outcome: { cause: 'handler' } }] },
        ],
        rollback: { documents: [{ release: '3', changes: [{ path: 'retry.max', after: 1 }] }] },
      },
    ]);
    expect((await config('history late/billing')).stdout.toString()).toContain('2 (failed)');
    expect((await config('timeline late')).stdout.toString()).toContain('verdict: failed');
  });

  it("leaves another user's newer release alone", async () => {
    await createApp('race');
    await startInstance('race');
    // This instance never reports again, so the command waits until the other one rejects a release.
    const namespaces = new Map([
      ['race/billing', { state: 'applied', release: 1n, sha256: '0'.repeat(64) } as const],
    ]);
    const row = encodeInstance({ sdk: '0.6.0', address: undefined, labels: {}, namespaces });
    await fixture.client().kv.put(instanceKey({ env, app: 'race', instance: 'stalled' }), row);
    await expect.poll(() => center.instances(env, 'race')).toHaveLength(2);
    await set('race', 'billing', 2);
    const waiting = config('release race/billing --wait 100% --rollback-on-failure');
    await expect.poll(() => current('race')).toBe('release 2, max: 2');
    await set('race', 'billing', 50);
    await center.release({
      env,
      documents: [{ app: 'race', namespace: 'billing' }],
      preflight: { override: 'test' },
    });
    const { code, stdout } = await waiting;
    expect([code, stdout.toString()]).toEqual([4, expect.stringContaining('not rolled back')]);
    expect(await current('race')).toBe('release 3, max: 50');
  });
});
