import { configClass } from '@conclave/client';
import { expect, it } from 'vitest';
import { servingRequests } from '../../e2e/center/served-requests.js';
import { useFixture } from '../behavior-fixture.js';

const Settings = configClass<Record<string, unknown>>({
  name: 'Settings',
  namespace: 'main',
  properties: {
    max: { default: 1 },
    port: { default: 80, env: 'PORT' },
    pool: { default: 1, restartOnly: true },
  },
  validate: (value) => ({ value }),
});

const fixture = useFixture();

/** Starts an instance that overrides `port`, and fails every request while `max` is 0. */
async function startApp(app: string): Promise<void> {
  const name = { env: 'dev', app, namespace: 'main' };
  await fixture.publish(name, 'max=1', 'port=80', 'pool=1');
  const requests = servingRequests((): number => (settings.value['max'] === 0 ? 500 : 200));
  const client = fixture.instance({ app, environment: { PORT: '81' }, ...requests });
  const settings = await client.config.ref(Settings);
  client.config.onChange(settings, () => undefined);
  await expect
    .poll(() => fixture.api.progress(name))
    .toMatchObject({ applied: 1, overridden: { paths: ['port'] } });
}

async function release(app: string, assignments: string, flags: string, exitCode = 0): Promise<string> {
  await fixture.run(`config set ${app}/main ${assignments}`);
  return fixture.run(`config release ${app}/main --wait ${flags}`, exitCode);
}

it('prints at most eight lines for a harmless release of one live key, and states the evidence', async () => {
  await startApp('shop');
  const text = await release('shop', 'max=2', '--rollback-on-failure --bake 3s');
  expect(text.trimEnd().split('\n').length, text).toBeLessThanOrEqual(8);
  expect(text).toMatch(/^verdict: working: no errors seen in \d+ requests; 1 change handler$/m);
  expect(text).not.toMatch(/override|environment:/);
  expect(await fixture.run('config history shop/main')).toMatch(/^2 \(current\) \(no errors seen\) /m);
});

it('lists an instance without a release number before the first release', async () => {
  await fixture.run('config set early/main max=1 --create');
  fixture.instance({ app: 'early' }).config.document$('main').subscribe();
  await expect.poll(() => fixture.run('config instances early')).toContain(' main (no release received) ');
});

it('names an override or a needed restart only with a release of its key', async () => {
  await startApp('mail');
  expect(await release('mail', 'port=90 pool=2', '--bake 0s')).toMatch(
    /restart needed for pool.*\n.*local overrides of port/,
  );
  expect(await release('mail', 'max=2', '--bake 0s')).not.toMatch(/restart needed|override/);
});

it('shows when each changed key applies, and the types of its values', async () => {
  await startApp('feed');
  await fixture.run('config set feed/main max="1" pool=2 typo=1');
  expect((await fixture.run('config diff feed/main')).split('\n').slice(0, 3)).toEqual([
    '  ~ max  1 → "1"  (Ann)  [applies at once]',
    '  ~ pool  1 → 2  (Ann)  [applies at a restart]',
    '  + typo  1  (Ann)  [no instance reads it]',
  ]);
  await fixture.run('config set idle/main max=1 --create');
  expect(await fixture.run('config diff idle/main')).toContain('[unknown when it applies]');
});

it('names the failed route, and reports that the rollback has ended the failures', async () => {
  await startApp('pay');
  expect(await release('pay', 'max=0', '--rollback-on-failure', 4)).toMatch(
    /POST \/pay: \d+ of \d+ failed with the release.*verdict: failed.*rolled back.*the failures ended/s,
  );
});

it('only warns of the errors that a release expects', async () => {
  await startApp('cart');
  expect(
    await release('cart', 'max=0', '--rollback-on-failure --bake 3s --expect-errors maintenance'),
  ).toMatch(/warning: .*the release expects errors\nverdict: untested: applied, with warnings; \d+ requests/);
});

it('warns that a secret which a rollback restores may have been revoked', async () => {
  const name = { env: 'dev', app: 'bank', namespace: 'main' };
  await fixture.publish(name, 'max=1');
  for (const password of ['first', 'second']) {
    await fixture.api.editDraft(name, { set: { password }, encrypt: ['password'] });
    await fixture.run('config release bank/main');
  }
  for (const flags of [' --dry-run', ''])
    expect(await fixture.run(`config rollback bank/main${flags}`)).toMatch(
      /^warning: .* earlier value of password; .* may have been revoked/m,
    );
  expect(await fixture.run('config rollback bank/main --to 1', 3)).toContain(
    '--keep-secrets or --restore-secrets',
  );
  expect(await fixture.run('config rollback bank/main --to 1 --keep-secrets')).not.toMatch(
    /revoked|password/,
  );
});
