import { type ApprovalRequest } from '@conclave/center-api';
import { beforeAll, describe, expect, it } from 'vitest';
import { password, rootAuth, useFixture } from '../behavior-fixture.js';

const name = { env: 'prod', app: 'shop', namespace: 'main' };

const fixture = useFixture();
const root = fixture.as('root');
const as = (user: string, ...words: string[]) =>
  fixture.config(...words, '--user', `${user}:${password}`, '--env', 'prod');
const newest = async (): Promise<ApprovalRequest> => (await root.approvals.list('prod')).requests[0]!;

beforeAll(async () => {
  await root.createEnv({ name: 'prod', isProduction: true });
  await fixture.publish(name, 'max=1');
  await fixture.enableAuthentication({ bob: ['config:releaser:prod/shop/*'] });
});

describe('approvals in the CLI', () => {
  it('exits with 5 until a second user approves, and shows no secret', async () => {
    await fixture.run(`config approval enable prod --user root:${password}`);
    await root.editDraft(name, { set: { max: 2 } });
    await root.secrets.set(name, [{ path: 'token', value: 'hunter2' }]);
    const held = await as('root', 'release', 'shop/main', '-m', 'more retries');
    const { id } = await newest();
    expect([held.code, held.stderr]).toEqual([5, expect.stringContaining(`approval show ${id}`)]);
    expect(held.stderr).toContain(`link for the reviewer: ${fixture.url}/console/prod/-/approvals/${id}`);
    expect((await as('bob', 'approval', 'list')).stdout.toString()).toMatch(
      /pending +release +shop\/main +root/,
    );
    const shown = (await as('bob', 'approval', 'show', id)).stdout.toString();
    expect(shown).toMatch(/more retries[^]*max {2}1 → 2[^]*token {2}secret added/);
    expect(JSON.stringify(await root.approvals.get({ env: 'prod', id }))).not.toMatch(/hunter2|enc:v1/);
    const link = `${fixture.url}/console/prod/-/approvals/${id}`;
    const linked = await fixture.config('approval', 'show', link, '--user', `bob:${password}`);
    expect([linked.stdout.toString(), linked.stderr]).toEqual([shown, '']);
    expect((await as('bob', 'approval', 'approve', id.slice(0, 8))).code).toBe(0);
    // The value stays the same, so the approval stays usable.
    const edited = await as('root', 'set', 'shop/main', 'max=2');
    expect(edited.stderr).toContain(`warning: the draft of shop/main is in approved request ${id} by root`);
    expect((await as('root', 'release', 'shop/main')).code).toBe(0);
    expect((await as('root', 'set', 'shop/main', 'max=3')).stderr).not.toContain('request');
  });

  it('applies a release that expects errors, whose approval covers no other exception', async () => {
    const words = ['release', 'shop/main', '--expect-errors', 'maintenance', '--bake', '1s'];
    await root.editDraft(name, { set: { max: 7 } });
    expect((await as('root', ...words)).code).toBe(5);
    const { id } = await newest();
    expect((await as('bob', 'approval', 'approve', id)).stdout.toString()).toMatch(
      /bake 1s\nexpects errors.*maintenance/,
    );
    expect((await as('root', ...words, '--skip-rollback', 'hurry')).code).toBe(5);
    expect((await as('root', 'approval', 'apply', id)).code).toBe(0);
    await root.editDraft(name, { set: { max: 3 } });
    expect(await root.verdict(name)).toMatchObject({
      expectErrors: 'maintenance',
      policy: { bakeMs: 1_000 },
    });
  });

  it('warns of a request before an import, a key rotation and a change of its base', async () => {
    await root.createNamespace('shop', { name: 'base' });
    const base = { ...name, namespace: 'base' };
    const bob = fixture.as('bob');
    const request = (ref: typeof name): Promise<unknown> =>
      expect(
        root.release({ env: 'prod', documents: [{ app: 'shop', namespace: ref.namespace }] }),
      ).rejects.toThrow('awaits approval');
    for (const level of [1, 2]) {
      await root.editDraft(base, { set: { level } });
      await request(base);
      await root.approvals.apply(await bob.approvals.approve(await newest()));
    }
    const { draft } = await root.namespace(name);
    await root.saveDraft(name, { content: draft!.content, seen: draft!.revision, extends: ['shop/base'] });
    await request(name);
    const { id } = await newest();
    const ofDraft = `warning: the draft of shop/main is in pending request ${id}`;
    const ofBase = `warning: pending request ${id} by root extends shop/base`;
    const file = `${fixture.folder({ 'main.yaml': 'max: 4' })}/main.yaml`;
    const imported = await as('root', 'import', file, '--app', 'shop', '--dry-run');
    expect(imported.stderr).toContain(ofDraft);
    await root.editDraft(base, { set: { level: 3 } });
    expect((await as('root', 'release', 'shop/base')).stderr).toContain(ofBase);
    expect((await as('bob', 'approval', 'approve', (await newest()).id)).stderr).toContain(ofBase);
    expect((await as('root', 'rollback', 'shop/base', '--dry-run')).stderr).toContain(ofBase);
    const rotated = await as('root', 'keys', 'rotate', 'shop/main');
    expect([rotated.code, rotated.stderr]).toEqual([0, expect.stringContaining(ofDraft)]);
    expect((await as('bob', 'approval', 'show', id)).stderr).toContain('root edited the draft of shop/main');
  });

  it('denies writes and reveal on a center without login', async () => {
    const open = fixture.admin({ url: await fixture.startStandalone(rootAuth), fetch });
    const attempts = [
      () => open.editDraft(name, { set: { max: 9 } }),
      () => open.rollback(name),
      () => open.secrets.reveal(name, { path: 'token' }),
      () => open.approvals.setProtected('prod', false),
    ];
    for (const attempt of attempts) await expect(attempt()).rejects.toThrow('has no login');
  });
});
