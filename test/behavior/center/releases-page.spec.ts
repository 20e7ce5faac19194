import { expect, it, vi } from 'vitest';
import { readSection } from '../../docs/markdown.js';
import { useSamples } from '../../docs/samples.js';
import { PageProgram } from '../../e2e/sdk/page-program.js';
import { type BehaviorFixture, password, startFixture } from '../behavior-fixture.js';
import { SampleTerminal } from '../sample-terminal.js';
import { SecuredFixture } from '../secured-fixture.js';

const samples = await useSamples('releases');
const incident = await useSamples('releases-incident');
const emergency = await useSamples('releases-emergency');
const script = await useSamples('releases-script');
const document = await useSamples('releases-document');

const dev = { env: 'dev', app: 'shop', namespace: 'billing' };
const prod = { ...dev, env: 'prod' };
const instanceIds = ['shop-1', 'shop-2'];

async function runAs(fixture: BehaviorFixture, author: string, ...lines: readonly string[][]): Promise<void> {
  for (const words of lines) {
    const { code, stderr } = await fixture.cli(['config', ...words], {
      environment: { CONCLAVE_AUTHOR: author },
    });
    expect(code, stderr).toBe(0);
  }
}

it('edits, releases, rolls back and tries a value', async () => {
  const fixture = await startFixture();
  const terminal = new SampleTerminal(fixture, { environment: { CONCLAVE_AUTHOR: 'ann' } });
  const applied = () => expect.poll(() => fixture.api.progress(dev)).toMatchObject({ applied: 2 });
  const verdict = () => fixture.run('config verdict shop/billing');
  const [first, edit, release, rollback, history, ...rest] = samples.takeAll();
  const [production, redo, blocked, without, keepDraft, instances, trial] = rest;
  expect(rest).toHaveLength(7);

  await terminal.run(first);
  await verdict();
  for (const instanceId of instanceIds) {
    const { config } = fixture.instance({ app: 'shop', instanceId, build: 'v42' });
    const billing = await config.ref('billing', { retry: { max: 3, backoff: '' }, timeout: 0 });
    config.onChange(billing, () => undefined);
  }
  await applied();
  await vi.waitFor(async () =>
    expect(await fixture.run('config declared shop/billing')).toContain('retry.max'),
  );
  await terminal.run([edit, release]);
  await verdict();
  await terminal.run(rollback);
  await verdict();
  await terminal.run(history);

  await fixture.run('config env create prod');
  expect(await terminal.run(production)).toContain('verdict:');
  await fixture.run('config rollback shop/billing', 3);
  await terminal.run(redo);

  await runAs(fixture, 'bob', ['set', 'shop/billing', 'timeout=5']);
  await terminal.run([blocked, without]);

  await runAs(fixture, 'ann', ['set', 'shop/billing', 'retry.max=6'], ['rollback', 'shop/billing']);
  expect(await fixture.run('config status')).toContain('conflict');
  await terminal.run(keepDraft);
  expect(await fixture.run('config status')).not.toContain('conflict');

  await applied();
  await terminal.run(instances);
  const trying = fixture.begin(...trial.code.split(' ').slice(2));
  const shown = trial.output!.split('\n');
  await expect.poll(() => trying.printed()).toContain(shown.at(-1));
  expect(trying.printed()).toContain(shown[1]);
  expect(await trying.interrupt()).toBe(0);
});

it('investigates an incident, and restores the app', async () => {
  const fixture = await startFixture();
  await fixture.publish(prod, 'payments.timeout=5000');
  await fixture.publish({ ...prod, namespace: 'mail' }, 'host=smtp.example.com');
  const before = new Date().toISOString();
  const change = (author: string, namespace: string, value: string, comment: string) =>
    runAs(
      fixture,
      author,
      ['set', namespace, value, '--env', 'prod'],
      ['release', namespace, '-m', comment, '--env', 'prod', '--skip-rollback', 'test', '--no-wait'],
    );
  await change('bob', 'shop/billing', 'payments.timeout=500', 'shorter timeout');
  await fixture.run('config verdict shop/billing --env prod');
  for (const instanceId of instanceIds) {
    const { config } = fixture.instance({ app: 'shop', env: 'prod', instanceId, build: 'v42' });
    const billing = await config.ref('billing', { payments: { timeout: 0 } });
    await config.ref('mail', { host: '' });
    const reason = 'the payment provider is unreachable';
    config.addHealthCheck(() => ({ healthy: billing.value.payments.timeout > 500, reason }));
  }
  await expect
    .poll(() => fixture.run('config timeline shop --env prod'), { timeout: 30_000 })
    .toMatch(/unhealthy +2 instances/);
  await change('cho', 'shop/mail', 'host=mail.example.com', 'new mail host');
  await expect.poll(() => fixture.api.progress({ ...prod, namespace: 'mail' })).toMatchObject({ applied: 2 });

  const terminal = new SampleTerminal(fixture, {
    replacements: {
      '17:30 is 2026-12-31T17:30:00.000Z, 18m ago': '…',
      ' 17:30': ` ${before}`,
      // A pipe gets the verdict's name too.
      'verdict: ': 'verdict: working: ',
    },
  });
  await terminal.run(incident.takeAll(({ code }) => !code.includes('override remove')));
  expect(await fixture.run('config get shop/billing payments.timeout --env prod')).toMatch(/^5000$/m);
});

it("removes the override of another team's value", async () => {
  const fixture = await startFixture();
  const base = { env: 'dev', app: 'platform', namespace: 'common' };
  await fixture.publish(base, 'level=info');
  await fixture.run('config namespace edit platform/common --public');
  await fixture.run('config set shop/main name=shop --create');
  await fixture.run('config extend shop/main platform/common');
  await fixture.run('config release shop/main');
  const before = new Date().toISOString();
  await fixture.publish(base, 'level=trace');
  expect(await fixture.run(`config restore shop --to ${before}`)).toContain('override');
  await fixture.publish(base, 'level=warn');
  await new SampleTerminal(fixture).run(incident.take('override remove'));
  expect(await fixture.run('config get shop/main level --effective')).toMatch(/^warn$/m);
});

it('restores a protected app alone in an emergency', async (test) => {
  const fixture = new SecuredFixture();
  test.onTestFinished(() => fixture.end());
  await fixture.start();
  const team = await fixture.addTeam('shop');
  await fixture.root.createNamespace('shop', { name: 'billing' });
  const release = async (max: number): Promise<void> => {
    await team.editor.editDraft(prod, { set: { max } });
    await team.release('prod', 'billing');
  };
  await release(3);
  const replacements = { '14:00': new Date().toISOString() };
  await release(5);
  const as = (user: string) => ({ environment: { CONCLAVE_USER: user, CONCLAVE_PASSWORD: password } });
  const terminal = new SampleTerminal(fixture, { replacements });
  await terminal.run(emergency.take('--allow-emergency'), as('root'));
  expect(await terminal.run(emergency.take(' --emergency'), as('shop-releaser'))).toContain('5 → 3');
});

it('releases a value with the script', async () => {
  const fixture = await startFixture();
  await fixture.publish(dev, 'retry.max=5');
  const { code } = script.take('new CenterClient');
  const program = new PageProgram(code, '', '', { CONCLAVE_CENTER_URL: fixture.url });
  expect([await program.exitCode, program.lines]).toEqual([0, ['2']]);
  expect(await fixture.run('config get shop/billing retry.max')).toMatch(/^6$/m);
  expect(await fixture.run('config history shop/billing')).toMatch(/^2 .*importer/m);
});

it('reads each path of the table from the document', async () => {
  const fixture = await startFixture();
  const folder = fixture.folder({ 'shop/billing.yaml': document.take('hosts:').code });
  await fixture.run(`config import ${folder} --create`);
  await fixture.run('config release shop/billing');
  const rows = [
    ...readSection('docs/guides/releases.md', 'Documents').matchAll(/^\| `([a-z.\d]+)` \| `(.+?)` \|/gm),
  ];
  expect(rows).toHaveLength(4);
  for (const [, path, value] of rows)
    expect((await fixture.config('get', 'shop/billing', path)).stdout.toString()).toBe(`${value}\n`);
});
