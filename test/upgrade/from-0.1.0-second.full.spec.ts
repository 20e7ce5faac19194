import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { type CenterClient } from '@conclave/center-api';
import * as currentSdk from '@conclave/client';
import { expect, it, onTestFinished } from 'vitest';
import { ok, QueueSubject, statusOf } from '../compat/queue-subject.js';
import {
  billing,
  connect,
  documents,
  enableAuthentication,
  env,
  expectExit,
  instanceOf,
  patience,
  releaseFirst,
  startCenter,
  startStore,
} from '../e2e/cluster/shop-fixture.js';
import { centerOf, fillCenter, password } from '../e2e/cluster/upgrade-center.js';
import { conclaveProgram, type MemberProcess } from '../members/member-process.js';
import { loadReleasedSdk, releasedProgram, releases } from '../members/released-program.js';
import { mixedFleet } from './chapters/mixed-fleet.js';
import { restoredDirectory } from './chapters/restored-directory.js';
import { rollingUpgrade } from './chapters/rolling-upgrade.js';
import { scopeMigration } from './chapters/scope-migration.js';
import { tokenRehash } from './chapters/token-rehash.js';
import { disasterDrill } from './disaster-drill/disaster-drill.js';
import { readCenter } from './golden/center-content.js';
import { startCluster, story, switchTo, switchWithCenter } from './story.js';

const commit = releases['0.1.0-second'];

async function readRows(center: CenterClient): Promise<object> {
  return { ...(await readCenter(center, '0.1.0-second')), activity: await center.activity(env) };
}

/** Only the first of these members is upgraded, and serves the Lock service. */
async function expectLockService(one: MemberProcess, two: MemberProcess): Promise<void> {
  const [upgraded, old] = [new QueueSubject(one), new QueueSubject(two)];
  onTestFinished(() => [upgraded, old].forEach(({ client }) => client.close()));
  const held = await connect(two).locks.mutex('job').acquire();
  const cancellation = new AbortController();
  void upgraded.lock('locks/job', await old.grant(), cancellation.signal);
  const waiting = upgraded.lock('locks/job', 0n);
  await old.untilLength('locks/job', 3);
  cancellation.abort();
  await old.untilLength('locks/job', 2);
  await held.release();
  ok(await upgraded.unlock(ok(await waiting).key));
  expect(await old.entries('locks/job')).toEqual([]);
  expect(statusOf(await old.lock('locks/job', 0n))).toMatch(/^12: /);
}

story(commit, () => {
  rollingUpgrade(commit);
  tokenRehash(commit);
  mixedFleet(commit);
  scopeMigration();
  restoredDirectory(commit);
  disasterDrill(commit);

  it('keeps its config center through an upgrade and a downgrade, and its SDK reads new releases', async () => {
    const previous = releasedProgram(commit);
    const fixture = await startCluster(commit);
    const [one, two, three] = fixture.members;
    const center = centerOf(one);
    await one.waitForCenter();
    await fillCenter(center);
    const client = connect(one, loadReleasedSdk(commit), {
      ...instanceOf('released'),
      endpoints: fixture.cluster.urls,
    });
    const service: Record<string, unknown> = {};
    for (const namespace of ['billing', 'flags', 'mail', 'hosts'])
      client.config
        .document$(namespace)
        .subscribe(({ values }) => (service[namespace] = Object.fromEntries(values)));
    await expect.poll(() => service['billing']).toEqual({ region: 'eu', 'retry.max': 3 });
    const stored = await readRows(center);

    // Responses of the new center may have additional fields.
    await switchWithCenter(conclaveProgram, [one]);
    expect(await readRows(center)).toMatchObject(stored);
    await expectLockService(one, two);
    // In a mixed cluster, the old CLI releases the old draft through the new center.
    await expectExit(0, previous, one, 'release shop/billing');
    await expect.poll(() => service['billing']).toEqual({ region: 'eu', 'retry.max': 4 });

    await switchTo(conclaveProgram, [two, three]);
    const config = (...words: string[]) => expectExit(0, conclaveProgram, one, words);
    const files = {
      'flags.json': '{ "beta": true }',
      'mail.properties': 'sender=商店\n',
      'hosts.yaml': 'primary: &host a\nbackup: *host\n',
    };
    const folder = join(one.directory, 'import');
    mkdirSync(join(folder, 'shop', env), { recursive: true });
    for (const [name, content] of Object.entries(files))
      writeFileSync(join(folder, 'shop', env, name), content);
    await config('import', folder, '--create');
    await config('set', 'shop/billing', 'retry.max=5');
    await config('set', 'shop/mail', 'subject=say "a" # b');
    // Separate releases, because the previous version cannot roll back a group that contains a first release.
    await config('release', 'shop/billing');
    await config('release', 'shop/flags', 'shop/mail', 'shop/hosts');
    await expect
      .poll(() => service)
      .toEqual({
        billing: { region: 'eu', 'retry.max': 5 },
        flags: { beta: true },
        mail: { sender: '商店', subject: 'say "a" # b' },
        hosts: { primary: 'a', backup: 'a' },
      });
    await config('set', 'shop/flags', 'beta=false');
    const upgraded = await readRows(center);

    await switchTo(previous, fixture.members);
    expect(upgraded).toMatchObject(await readRows(center));
    await expectExit(0, previous, one, 'release shop/flags');
    await expect.poll(() => service['flags']).toEqual({ beta: false });
    await expectExit(0, previous, one, 'rollback shop/billing');
    await expect.poll(() => service['billing']).toEqual({ region: 'eu', 'retry.max': 4 });
  });

  it('keeps a rollout during its trial, ends one with its release, and promotes one with its reports', async () => {
    const member = await startStore('conclave');
    const center = centerOf(member);
    const oldCenter = centerOf(await startCenter(member, releasedProgram(commit)));
    const both = [...documents, { app: 'shop', namespace: 'limits' }];
    await center.createEnv({ name: env });
    await center.createApp({ name: 'shop' });
    const edit = (version: number) =>
      Promise.all(both.map((each) => center.editDraft({ env, ...each }, { set: { version } })));
    for (const { namespace: name } of both) await center.createNamespace('shop', { name });
    await edit(1);
    await center.release({ env, documents: both });

    const clients = [
      connect(member, loadReleasedSdk(commit), instanceOf('a-old')),
      connect(member, currentSdk, instanceOf('b-new')),
    ];
    const versions: unknown[] = [];
    for (const [at, client] of clients.entries()) {
      for (const [index, { namespace }] of both.entries())
        client.config
          .document$(namespace)
          .subscribe(({ tree }) => (versions[2 * at + index] = tree['version']));
    }
    const running = (): string => versions.join('');
    await expect.poll(async () => (await center.instances(env)).length, patience).toBe(2);

    await edit(2);
    const gray = await center.rollouts.start({ env, documents: both, plan: { steps: ['1'], manual: true } });
    await expect.poll(running, patience).toBe('1122');
    await oldCenter.editDraft(billing, { set: { version: 3 } });
    const trial = await oldCenter.tryOn({ env, app: 'shop', instance: 'a-old', documents });
    await expect.poll(running, patience).toBe('3122');
    await oldCenter.takeBack(trial);
    await expect.poll(running, patience).toBe('1122');
    expect(await center.rollouts.get(gray)).toMatchObject({ state: 'running' });

    await oldCenter.release({ env, documents });
    await expect.poll(running, patience).toBe('3131');
    await expect
      .poll(() => center.rollouts.get(gray), patience)
      .toMatchObject({ reason: { code: 'superseded' } });

    await edit(4);
    const staged = await center.rollouts.start({
      env,
      documents: both,
      plan: { steps: ['100%'], bakeMs: 1_000 },
    });
    await expect
      .poll(() => center.rollouts.get(staged), patience)
      .toMatchObject({ state: 'promoted', selected: 2 });
    expect(running()).toBe('4444');
  });

  it('reads the rows of a protected environment, where its release is flagged', async () => {
    const member = await startStore('conclave');
    await releaseFirst(centerOf(member));
    const { root, bob } = await enableAuthentication(member);
    await root.editDraft(billing, { set: { max: 1 } });
    await root.approvals.setProtected(env, true);
    await expect(root.release({ env, documents })).rejects.toThrow('awaits approval');
    const request = (await root.approvals.list(env)).requests[0]!;
    await bob.approvals.approve(request);
    await root.approvals.apply(request);
    await bob.editDraft(billing, { set: { max: 2 } });
    await root.editDraft(billing, { set: { max: 3 } });

    const flags = ['--user', `root:${password}`];
    const oldCenter = centerOf(await startCenter(member, releasedProgram(commit), flags));
    await oldCenter.release({ env, documents });
    expect(await oldCenter.releases(billing)).toHaveLength(3);
    await expect
      .poll(async () => (await root.approvals.list(env)).unapproved, patience)
      .toEqual([{ ...documents[0], release: '3' }]);
  });

  it('decrypts a secret in its SDK with exported data keys and an override', async () => {
    const member = await startStore('conclave');
    await releaseFirst(centerOf(member));
    const { root } = await enableAuthentication(member);
    const config = (line: string, code = 0) =>
      expectExit(code, conclaveProgram, member, `${line} --user root:${password}`);
    await root.secrets.set(billing, [{ path: 'db.password', value: 'first' }]);
    await root.release({ env, documents });
    // Only a release that introduces a key is checked.
    await root.secrets.rotateDataKey(billing);
    const exported = JSON.parse(await config('keys export shop/billing')) as Record<string, string>;
    const secretKeys = Object.fromEntries(
      Object.entries(exported).map(([id, key]) => [id, Buffer.from(key, 'base64')]),
    );
    const [username, secret] = (await root.createAppToken({ env, app: 'shop', rights: [] })).token.split(':');
    const auth = { username, password: secret };
    const old = connect(member, loadReleasedSdk(commit), { ...instanceOf('old', { secretKeys }), auth });
    let value: unknown;
    old.config.document$('billing').subscribe(({ values }) => (value = values.get('db.password')));
    await expect.poll(() => value, patience).toBe('first');
    await expect.poll(() => root.instances(env), patience).toHaveLength(1);
    await root.secrets.set(billing, [{ path: 'db.password', value: 'second' }]);
    expect(await config('release shop/billing', 5)).toContain('--allow-missing-keys');
    await config('release shop/billing --allow-missing-keys exported');
    await expect.poll(() => value, patience).toBe('second');
    await root.rollback(billing);
    await expect.poll(() => value, patience).toBe('first');
  });
});
