import { type ConclaveClient } from '@conclave/client';
import { beforeAll, expect, it } from 'vitest';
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

it('says that it has marked an environment that --create has named production', async () => {
  const { stderr } = await fixture.config('set', 'shop/main', 'a=1', '--create', '--env', 'production');
  expect(stderr).toContain("'production' is marked as production");
});
