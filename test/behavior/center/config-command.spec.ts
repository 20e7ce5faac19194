import { renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { configClass, type ConfigRef } from '@conclave/client';
import { type ReleaseOutcome } from '@conclave/client/admin';
import { beforeAll, describe, expect, it } from 'vitest';
import { useSamples } from '../../docs/samples.js';
import { Retries } from '../../e2e/center/retries.js';
import { quickTargets } from '../../members/targets.js';
import { freePorts } from '../../members/member-process.js';
import { ImportFixture } from '../import-fixture.js';

const samples = await useSamples('access-pipeline');

const Application = configClass<Retries>({
  name: 'Application',
  namespace: 'application',
  properties: { max: { path: 'retry.max', default: 1, parse: Number } },
  validate: ({ max }) => ({ value: { max: Number(max) } }),
});

describe.each(quickTargets)('conclave config on %s', (kind) => {
  const fixture = new ImportFixture().use({ kind });
  let retries: ConfigRef<Retries>;

  beforeAll(async () => {
    await fixture.publish({ env: 'prod', app: 'shop', namespace: 'billing' }, 'retry.max=3');
    retries = await fixture.instance({ app: 'shop', env: 'prod', instanceId: 'pod-1' }).config.ref(Retries);
  });

  it('releases to running instances from a pipeline, and waits for them', async () => {
    const pipeline = `${samples.take('config release').code} --bake 1s`;
    expect(retries.value.max).toBe(3);
    const { code, stdout, stderr } = await fixture.script(pipeline);
    expect(stderr + stdout.toString()).toMatch(/applied 1 of 1/);
    expect(code).toBe(0);
    expect(retries.value.max).toBe(5);
  });

  it('tells who refuses a release and why, and rolls back', async () => {
    await fixture.config('set', 'shop/billing', 'retry.max=50', '--env', 'prod');
    const words = ['shop/billing', '--env', 'prod', '--wait', '100%', '--timeout', '30s'];
    const refused = await fixture.config(
      'release',
      ...words,
      '--override-check',
      'a test',
      '--skip-rollback',
      'a test',
    );
    expect(refused.stdout.toString()).toMatch(/rejected {2}pod-1: .*must not be greater than 10/);
    expect(refused.code).toBe(4);
    expect(retries.value.max).toBe(5);
    const back = await fixture.config('rollback', ...words, '--output', 'json');
    const outcome = JSON.parse(back.stdout.toString()) as ReleaseOutcome;
    expect(outcome.documents).toMatchObject([{ changes: [{ path: 'retry.max', before: 50, after: 5 }] }]);
    expect(back.code).toBe(0);
  });

  it('writes what is in force into a folder, and makes drafts of it elsewhere', async () => {
    const folder = fixture.folder();
    const exported = await fixture.config('export', folder, '--env', 'prod');
    expect(exported.stdout.toString()).toMatch(/^shop\/prod\/billing\.yaml\n1 file/);
    renameSync(join(folder, 'shop/prod'), join(folder, 'shop/dev'));
    const imported = await fixture.config('import', folder, '--create');
    expect(imported.stdout.toString()).toMatch(/^dev {2}shop\/billing {2}\w+\n1 document drafted/m);
    writeFileSync(join(folder, 'shop/dev/billing.yaml'), Uint8Array.of(0x61, 0xe4));
    const refused = await fixture.config('import', folder);
    expect(refused).toMatchObject({
      code: 2,
      stderr: expect.stringMatching(/nothing was imported/) as string,
    });
  });

  it("makes drafts of another config center's export, with names as they were", async () => {
    const items = [{ key: 'retry.max', value: '7', comment: '', lineNum: 1 }];
    const path = 'apollo/SampleApp/DEV/SampleApp+default+application.properties';
    const archive = fixture.zip({ [path]: JSON.stringify(items) });
    const tried = await fixture.config('import', archive, '--create', '--dry-run');
    expect(tried.stdout.toString()).toMatch(
      /dev {2}SampleApp\/application {2}new +not released\n1 document would be/,
    );
    await fixture.config('import', archive, '--create');
    const released = await fixture.config('release', 'SampleApp/application', '--env', 'dev');
    expect(released.code).toBe(0);
    const application = await fixture.instance({ app: 'SampleApp', env: 'dev' }).config.ref(Application);
    expect(application.value.max).toBe(7);
  });

  it.each([
    [['history', 'shop/billing', '--env', 'nope'], /no environment 'nope'/],
    [['history', 'shop/biling', '--env', 'prod'], /no namespace 'shop\/biling'/],
    [['get', 'shop/biling', '--env', 'prod'], /no namespace 'shop\/biling'/],
    [['instances', '--env', 'nope'], /no environment 'nope'/],
    [['diff', 'shop/billing', '--env', 'prod', '--with', 'nope'], /no environment 'nope'/],
    [['set', 'shop/billing', '--env', 'prod', 'a={"id":12345678901234567890}'], /quote the number/],
  ])('exits with 2 for %j', async (args, message) => {
    const { code, stderr } = await fixture.config(...args);
    expect([code, stderr]).toEqual([2, expect.stringMatching(message)]);
  });

  it('names an invalid draft as the cause in diff and set', async () => {
    await fixture.config('set', 'shop/twice', 'a=1', '--create', '--env', 'prod');
    const name = { env: 'prod', app: 'shop', namespace: 'twice' };
    const { api } = fixture;
    const { draft } = await api.namespace(name);
    await api.saveDraft(name, { content: 'a: 1\na: 2\n', seen: draft?.revision ?? '0' });
    for (const args of [
      ['diff', 'shop/twice'],
      ['set', 'shop/twice', 'b=1'],
    ]) {
      const { code, stderr } = await fixture.config(...args, '--env', 'prod');
      expect([code, stderr]).toEqual([2, expect.stringMatching(/the draft is invalid \(line 2.*duplicate/)]);
    }
  });

  it('rejects addresses with credentials without printing them', async () => {
    const [first, second] = await freePorts(2);
    const url = `conclave://shop:hunter2@127.0.0.1:${first},127.0.0.1:${second}/prod/shop?key=hunter2`;
    const { code, stderr } = await fixture.config('app', 'list', '--center', url);
    expect(stderr).not.toContain('hunter2');
    expect(code).toBe(2);
  });

  it('prints an own null of an earlier release as it does for the current one', async () => {
    await fixture.publish({ env: 'prod', app: 'nulls', namespace: 'base' }, 'a=1');
    await fixture.run('config set nulls/main a=null --create --env prod');
    await fixture.run('config extend nulls/main nulls/base --env prod');
    await fixture.run('config release nulls/main --env prod');
    for (const flags of ['', ' --release 1'])
      expect(await fixture.run(`config get nulls/main a --env prod${flags}`)).toMatch(/^null\n/);
  });

  it('warns that a discard cannot list the changes of an invalid draft', async () => {
    const name = { env: 'prod', app: 'shop', namespace: 'unlisted' };
    await fixture.publish(name, 'a=1');
    await fixture.api.saveDraft(name, { content: 'a: 2\nzip: 01067\n', seen: '0' });
    expect(await fixture.run('config discard shop/unlisted --dry-run --env prod')).toContain(
      'the draft is invalid, so its changed values cannot be listed',
    );
  });

  it('says with its exit code and in words what is wrong', async () => {
    const [unusedPort] = await freePorts(1);
    const away = await fixture.config('get', 'shop/billing', '--center', `http://127.0.0.1:${unusedPort}`);
    expect(away).toMatchObject({ code: 1, stderr: expect.stringMatching(/cannot be reached/) as string });
    const value = await fixture.config('get', 'shop/billing', 'retry.max', '--env', 'prod');
    expect(value.stdout.toString()).toBe('5\n');
  });
});
