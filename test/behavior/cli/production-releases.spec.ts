import { type CreateRelease } from '@conclave/center-api';
import { type ConclaveClient } from '@conclave/client';
import { beforeAll, expect, it, vi } from 'vitest';
import { Retries } from '../../e2e/center/retries.js';
import { useFixture } from '../behavior-fixture.js';

const env = 'prod';
const fixture = useFixture();
const run = (line: string, exitCode = 0) => fixture.run(`config ${line} --env ${env}`, exitCode);

beforeAll(async () => {
  const { stderr } = await fixture.config('env', 'create', env);
  expect(stderr).toContain("'prod' is marked as production");
});

/** Its instance fails with a `retry.max` of 2. */
async function startApp(app: string): Promise<void> {
  await run(`set ${app}/billing retry.max=1 --create`);
  await run(`release ${app}/billing`);
  const client: ConclaveClient = fixture.client({
    onWarning: () => undefined,
    config: { app, env, cache: false },
  });
  client.config.onChange(await client.config.ref(Retries), ({ current: { max } }) => {
    if (max === 2) throw new RangeError('unusable');
  });
  await expect
    .poll(() => fixture.api.progress({ env, app, namespace: 'billing' }))
    .toMatchObject({ applied: 1 });
}

it('waits for the verdict and rolls back without any flag, unless --no-wait is given', async () => {
  await startApp('shop');
  await run('set shop/billing retry.max=2');
  expect(await run('release shop/billing', 4)).toMatch(/^verdict: failed.*^rolled back/ms);
  // The values that are current again have not failed.
  await run('release shop/billing');
  await run('set shop/billing retry.max=3');
  expect(await run('release shop/billing --no-wait')).not.toContain('verdict:');
  const verdict = await fixture.api.verdict({ env, app: 'shop', namespace: 'billing' });
  expect(verdict).toMatchObject({ state: 'pending', policy: { rollBack: 'default' } });
  expect(verdict?.policy.percentage).toBeUndefined();
  expect(await run('rollback shop/billing')).not.toContain('verdict:');
});

it('fails the rerun of a failed release, until --expect-errors clears the failure', async () => {
  await startApp('mail');
  await run('set mail/billing retry.max=2');
  await run('release mail/billing --skip-rollback test', 4);
  expect(await run('release mail/billing', 4)).toMatch(/nothing to release.*^verdict: failed/ms);
  await run('release mail/billing --rollout --wait', 4);
  expect(await run('release mail/billing --expect-errors known')).toContain(
    'cleared  the failure of release 2',
  );
  expect(await run('release mail/billing')).toContain('cleared with --expect-errors: known');
});

it('asks a center of 0.6.0 to block rejected values in production, whether or not it waits', async () => {
  await fixture.config('env', 'create', 'staging');
  const sentPreflight = async (target: string, flag = ''): Promise<unknown> => {
    await fixture.run(`config set blog/main mode=new${flag} --create --env ${target}`, 0);
    const send = vi.fn(fetch);
    const line = `config release blog/main --env ${target} ${flag}`.trim();
    const { code, stderr } = await fixture.cli(line, { fetch: send });
    expect(code, stderr).toBe(0);
    const [, init] = send.mock.calls.find(([url]) => (url as string).endsWith('/releases'))!;
    return (JSON.parse(init!.body as string) as CreateRelease).preflight;
  };
  for (const flag of ['', '--no-wait', '--wait'])
    expect(await sentPreflight(env, flag)).toEqual({ block: true });
  // Elsewhere, `block` would also try the resources.
  expect(await sentPreflight('staging')).toBeUndefined();
});

it('says that it has marked an environment that --create has named production', async () => {
  const { stderr } = await fixture.config('set', 'shop/main', 'a=1', '--create', '--env', 'production');
  expect(stderr).toContain("'production' is marked as production");
});
