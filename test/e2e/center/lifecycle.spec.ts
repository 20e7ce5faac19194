import { CenterClient } from '@conclave/center-api';
import { decodeTombstone, encodeTombstone, tombstoneKey } from '@conclave/config-model';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { conclaveProgram } from '../../members/member-process.js';
import { quickTargets } from '../client/targets.js';
import { runCommand } from '../server/command.js';
import { CenterFixture } from './center-fixture.js';
import { Retries } from './retries.js';

const author = { kind: 'person', name: 'Ann' } as const;
const password = 'a-password-for-everybody';
const billing = { env: 'prod', app: 'shop', namespace: 'billing' };

/** Ends the waiting period, because the clock of a real center cannot be set. */
async function makeDue({ kv }: ReturnType<CenterFixture['client']>, app: string): Promise<void> {
  const key = tombstoneKey({ kind: 'app', app });
  await kv.put(key, encodeTombstone({ ...decodeTombstone((await kv.get(key))!.text), purgeAt: 0 }));
}

describe.each(quickTargets)('lifecycle commands on %s', (kind) => {
  let fixture: CenterFixture;
  beforeAll(async () => void (fixture = await CenterFixture.start(kind)));
  afterAll(() => fixture.end());

  async function run(command: string, expectedCode = 0): Promise<string> {
    const { code, stdout, stderr } = await fixture.config(...command.split(' '));
    expect(code, stderr).toBe(expectedCode);
    return stdout.toString() + stderr;
  }

  it('create, edit, clone, delete and restore, while an SDK can still read', async () => {
    const center = new CenterClient({ url: fixture.url, author });
    await run('env create prod --production');
    await center.createApp({ name: 'shop' });
    await run('namespace create shop/billing --public');
    await center.editDraft(billing, { set: { 'retry.max': 4 } });
    await center.release({ env: 'prod', documents: [{ app: 'shop', namespace: 'billing' }] });
    expect(await run('env clone prod staging')).toContain('1 draft; nothing was released');
    await run('env edit staging --position 1 --description Rehearsals');
    expect(await run('env list')).toMatch(/staging +no +Rehearsals\nprod +yes/);
    // An app is deleted in all environments, so this flag would mislead.
    expect(await run('app delete shop --env staging', 2)).toContain("unknown option '--env'");
    expect(await run('app delete shop')).toContain('conclave config app restore shop');
    expect(await run('set shop/billing a=1 --create --env prod', 2)).toContain('app restore shop');

    const job = fixture.client({
      config: { app: 'shop', env: 'prod', instanceId: 'job', cache: false, environment: {} },
    });
    expect((await job.config.ref(Retries)).value.max).toBe(4);
    await expect
      .poll(() => center.lifecycle.deleted(), { timeout: 20_000 })
      .toMatchObject([{ state: 'suspended' }]);
    expect(await run('deleted')).toMatch(/app +shop .* suspended: used by shop\/job in prod/);
    await run('app restore shop');
    await expect(center.lifecycle.delete({ kind: 'app', app: 'shop' })).rejects.toMatchObject({
      reason: 'in-use',
    });
    await job.close();

    await center.lifecycle.delete({ kind: 'app', app: 'shop' });
    await makeDue(fixture.client(), 'shop');
    await expect.poll(() => center.lifecycle.deleted(), { timeout: 20_000 }).toEqual([]);
    expect((await fixture.client().kv.range('/conclave/releases/', { prefix: true })).count).toBe(0n);
  }, 120_000);
});

describe('a center with authentication', () => {
  let fixture: CenterFixture;
  let root: CenterClient;

  async function conclave(command: string): Promise<string> {
    const words = [
      ...command.split(' '),
      '--endpoints',
      fixture.member.address,
      '--user',
      `root:${password}`,
    ];
    const { code, stdout, stderr } = await runCommand(process.execPath, [conclaveProgram, ...words]);
    expect(code, stderr).toBe(0);
    return stdout.toString();
  }

  beforeAll(async () => {
    fixture = await CenterFixture.start('conclave');
    const anybody = new CenterClient({ url: fixture.url, author });
    for (const name of ['dev', 'prod']) await anybody.createEnv({ name, isProduction: name === 'prod' });
    for (const app of ['shop', 'pay']) {
      await anybody.createApp({ name: app });
      await anybody.createNamespace(app, { name: 'billing' });
      await anybody.saveDraft({ ...billing, app }, { content: 'rate: 1\n', seen: '0' });
      await anybody.release({ env: 'prod', documents: [{ app, namespace: 'billing' }] });
    }
    await anybody.createAdministrator({ password });
    await conclave(`user add ann:${password}`);
    for (const role of ['config:admin:*/shop/*', 'config:viewer:*/pay/*']) {
      await conclave(`role add ${role}`);
      await conclave(`user grant-role ann ${role}`);
    }
    await conclave('auth enable');
    root = new CenterClient({ url: fixture.url, author, user: { name: 'root', password } });
  }, 120_000);
  afterAll(() => fixture.end());

  it("purges an app's tokens and roles, and other tokens' access to it", async () => {
    const prefix = '/conclave/config/prod/shop/billing/';
    const own = { env: 'prod', app: 'shop', rights: [] };
    await root.createAppToken(own);
    const other = await root.createAppToken({
      ...own,
      app: 'pay',
      rights: [{ key: prefix, isPrefix: true, access: 'read' }],
    });
    await root.lifecycle.delete({ kind: 'app', app: 'shop' });
    await expect(root.createAppToken(own)).rejects.toMatchObject({ reason: 'deleted' });
    await makeDue(fixture.client({ auth: { username: 'root', password } }), 'shop');
    await expect.poll(() => root.lifecycle.deleted(), { timeout: 20_000 }).toEqual([]);
    const rights = other.rights.filter(({ key }) => key !== prefix);
    const tokens = await root.appTokens();
    expect(tokens).toMatchObject([{ name: other.name, rights: { length: rights.length } }]);
    expect(tokens[0]?.rights).toEqual(expect.arrayContaining(rights));
    expect((await conclave('role list')).trim().split('\n').sort()).toEqual([
      'config:viewer:*/pay/*',
      other.name,
    ]);
  }, 60_000);
});
