import { type ConclaveClient } from '@conclave/client';
import { decodeTombstone, encodeTombstone, tombstoneKey } from '@conclave/config-model';
import { beforeAll, describe, expect, it } from 'vitest';
import { Retries } from '../../e2e/center/retries.js';
import { quickTargets } from '../../members/targets.js';
import { password, rootAuth, useFixture } from '../behavior-fixture.js';

const billing = { env: 'prod', app: 'shop', namespace: 'billing' };

/** Ends the waiting period, because the clock of a real center cannot be set. */
async function makeDue({ kv }: ConclaveClient, app: string): Promise<void> {
  const key = tombstoneKey({ kind: 'app', app });
  await kv.put(key, encodeTombstone({ ...decodeTombstone((await kv.get(key))!.text), purgeAt: 0 }));
}

describe.each(quickTargets)('lifecycle commands on %s', (kind) => {
  const fixture = useFixture({ kind });
  const run = (command: string, code = 0): Promise<string> => fixture.run(`config ${command}`, code);

  it('create, edit, clone, delete and restore, while an SDK can still read', async () => {
    const center = fixture.api;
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

    const job = fixture.instance({ app: 'shop', env: 'prod', instanceId: 'job' });
    expect((await job.config.ref(Retries)).value.max).toBe(4);
    await expect.poll(() => center.lifecycle.deleted()).toMatchObject([{ state: 'suspended' }]);
    expect(await run('deleted')).toMatch(/app +shop .* suspended: used by shop\/job in prod/);
    await run('app restore shop');
    await expect(center.lifecycle.delete({ kind: 'app', app: 'shop' })).rejects.toMatchObject({
      reason: 'in-use',
    });
    await job.close();

    await center.lifecycle.delete({ kind: 'app', app: 'shop' });
    await makeDue(fixture.client(), 'shop');
    await expect.poll(() => center.lifecycle.deleted()).toEqual([]);
    expect((await fixture.client().kv.range('/conclave/releases/', { prefix: true })).count).toBe(0n);
  });
});

describe('a center with authentication', () => {
  const fixture = useFixture();
  const root = fixture.as('root');

  beforeAll(async () => {
    for (const name of ['dev', 'prod']) await fixture.api.createEnv({ name, isProduction: name === 'prod' });
    for (const app of ['shop', 'pay']) await fixture.publish({ ...billing, app }, 'rate=1');
    await fixture.enableAuthentication({ ann: ['config:admin:*/shop/*', 'config:viewer:*/pay/*'] });
  });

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
    await makeDue(fixture.client({ auth: rootAuth }), 'shop');
    await expect.poll(() => root.lifecycle.deleted()).toEqual([]);
    const rights = other.rights.filter(({ key }) => key !== prefix);
    const tokens = await root.appTokens();
    expect(tokens).toMatchObject([{ name: other.name, rights: { length: rights.length } }]);
    expect(tokens[0]?.rights).toEqual(expect.arrayContaining(rights));
    expect((await fixture.run(`role list --user root:${password}`)).trim().split('\n').sort()).toEqual([
      'config:viewer:*/pay/*',
      other.name,
    ]);
  });
});
