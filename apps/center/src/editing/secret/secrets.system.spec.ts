import { compareReleases, type EditDraft, planPromotion } from '@conclave/center-api';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { CloneService } from '../lifecycle/clone.service.js';
import { RolloutService } from '../../release/rollout/rollout.service.js';
import { billing, pay, root, SecretWorld, shared } from '../../testing/secret-world.js';
import { userWith } from '../../testing/test-center.js';
import { CleartextPurgeService } from './cleartext-purge.service.js';

const dev = { ...billing, env: 'dev' };
let world: SecretWorld;
beforeEach(async () => void (world = await SecretWorld.open()));
afterEach(() => world.close());

describe('a write that names paths to encrypt', () => {
  const content = 'user: app\npassword: hunter2\nempty: ""\n';
  const save = (text: string, encrypt: readonly string[]) =>
    world.center.drafts.save(root, billing, { content: text, seen: '0', encrypt });

  it('stores only their ciphertext, also when it asks for cleartext elsewhere', async () => {
    await save(content, ['password', 'empty']);
    expect(await world.content(billing)).toMatch(/^user: app\npassword: .?enc:v1:.*\nempty: ""\n$/);
    expect(await world.stored()).not.toContain('hunter2');
    const edit = { set: { password: 'open', token: 'hunter3' }, encrypt: ['token'], cleartext: true };
    expect((await world.center.drafts.edit(root, billing, edit)).content).toContain('open');
    expect(await world.reveal(billing, 'token', 'draft')).toBe('hunter3');
    expect(await world.stored()).not.toContain('hunter3');
  });

  it.each([
    ['properties', 'db.password=hunter2\nother=1\n'],
    ['yaml', 'db:\n  user: app\ndb.password: hunter2\nother: 1\n'],
    ['yaml', 'db.password: hunter2\nother: 1\n'],
  ] as const)('encrypts the dotted keys below a path, in %s %j', async (format, text) => {
    await world.center.drafts.save(root, billing, { format, content: text, seen: '0', encrypt: ['db'] });
    expect(await world.stored()).not.toContain('hunter2');
    expect(await world.reveal(billing, 'db.password', 'draft')).toBe('hunter2');
    expect(await world.content(billing)).toMatch(/^other(=|: )1$/m);
  });

  it('leaves a dotted key alone if the path has a value of its own', async () => {
    await save('token: hunter2\ntoken.ttl: 5\n', ['token']);
    expect(await world.content(billing)).toMatch(/^token: .?enc:v1:.*\ntoken.ttl: 5\n$/);
  });

  it.each([
    [content, 'pasword', "no value to encrypt at 'pasword'"],
    ['password: "hunter2', 'password', 'syntax error'],
  ])('saves nothing if it cannot encrypt %j at %s', async (text, path, message) => {
    await expect(save(text, [path])).rejects.toThrow(message);
    expect(await world.stored()).not.toContain('hunter2');
  });
});

describe('setting a secret', () => {
  it.each([
    ['yaml', '# kept\ndb:\n  user: app\n', 'db.password'],
    ['yaml', 'db.password: old\n', 'db.password'],
    ['yaml', 'users:\n  - name: a\n    password: old\n', 'users.0.password'],
    ['json', '{ "db": { "user": "app" } }', 'db.password'],
    ['properties', 'db.user=app\n', 'db.password'],
    ['text', 'old', ''],
  ] as const)('encrypts it for instances and reveal, in %s %j', async (format, content, path) => {
    const value = 'hunter2 "密码"\n: #';
    await world.center.drafts.save(root, billing, { format, content, seen: '0', cleartextPaths: [path] });
    await world.set(billing, path, value);
    await world.release(billing);
    const instance = await world.instance('shop', 'billing', { appKey: await world.keyOf('shop') });
    expect(JSON.stringify([...instance.views[0]!.values])).toContain(JSON.stringify(value));
    expect(await world.reveal(billing, path)).toBe(value);
    expect(await world.stored()).not.toContain('hunter2');
    expect((await world.content(billing)).startsWith('# kept')).toBe(content.startsWith('# kept'));
  });

  it('keeps the ciphertext of an unchanged secret, so a repeated pipeline releases nothing', async () => {
    await world.set(billing, 'p', 'one');
    await world.release(billing);
    expect((await world.set(billing, 'p', 'two')).draft.changes).toMatchObject([
      { path: 'p', isSecret: true },
    ]);
    expect((await world.set(billing, 'p', 'one')).draft.changes).toEqual([]);
    await expect(world.release(billing)).rejects.toMatchObject({ reason: 'nothing-to-release' });
  });

  it('loses none of several concurrent first secrets from two centers', async () => {
    const other = (await world.openCenter(world.keyring)).app.get(world.secrets.constructor);
    const paths = ['a', 'b', 'c', 'd'];
    await Promise.all(
      paths.map((path, at) =>
        (at % 2 === 0 ? world.secrets : (other as typeof world.secrets)).set(root, billing, {
          secrets: [{ path, value: path }],
        }),
      ),
    );
    expect(await Promise.all(paths.map((path) => world.reveal(billing, path, 'draft')))).toEqual(paths);
    expect((await world.dataKeys.list(root, billing)).keys).toHaveLength(1);
  });

  it('encrypts a present string or number, and rejects anything else', async () => {
    await world.save(billing, 'pin: 1234\nlist: [1]\n');
    await world.set(billing, 'pin');
    expect(await world.reveal(billing, 'pin', 'draft')).toBe('1234');
    await expect(world.set(billing, 'list')).rejects.toThrow('secrets are strings');
    await expect(world.set(billing, 'missing')).rejects.toThrow("'missing' has no value");
  });

  it('keeps a secret whose path is spelled differently, as in an imported file', async () => {
    await world.save(billing, 'db:\n  user: app\n');
    await world.set(billing, 'db.p', 'one');
    await world.save(billing, (await world.content(billing)).replace('  p:', 'db.p:'));
    await world.release(billing);
    expect(await world.reveal(billing, 'db.p')).toBe('one');
  });

  it('rejects ciphertext at another path, namespace or environment', async () => {
    await world.set(billing, 'p', 'one');
    await world.set(dev, 'other', 'two');
    const content = await world.content(billing);
    const misplaced = /was encrypted for another path, namespace, environment or cluster/;
    await expect(world.save(billing, content.replace('p:', 'q:'))).rejects.toThrow(misplaced);
    for (const id of [dev, pay]) await expect(world.save(id, content)).rejects.toThrow(misplaced);
    await world.save(billing, 'a: 1\n');
    await world.save(billing, content);
  });
});

describe('a plain value at an encrypted path', () => {
  const edit = (set: EditDraft['set'], cleartext?: boolean) =>
    world.center.drafts.edit(root, billing, { set, cleartext });

  it('is encrypted by an edit or a save, if the draft or the current release has the secret', async () => {
    await world.set(billing, 'db.password', 'first');
    expect((await edit({ 'db.password': 'hunter2', a: 1 })).encrypted).toEqual(['db.password']);
    await world.release(billing);
    expect((await edit({ 'db.password': 'hunter2' })).changes).toEqual([]);
    await world.save(billing, 'a: 1\n');
    await world.save(billing, 'db.password: hunter3 # kept\n');
    expect(await world.content(billing)).toContain('# kept');
    expect(await world.reveal(billing, 'db.password', 'draft')).toBe('hunter3');
    await expect(world.save(billing, 'db.password: "hunter4\n')).rejects.toThrow('correct the syntax');
    expect(await world.stored()).not.toContain('hunter');
  });

  it('stays cleartext on request, until it is set again', async () => {
    await world.set(billing, 'p', 'first');
    await world.release(billing);
    expect((await edit({ p: 'public' }, true)).encrypted).toBeUndefined();
    await edit({ a: 1 });
    await world.save(billing, `${await world.content(billing)}b: 2\n`);
    expect(await world.content(billing)).toContain('p: public');
    expect((await edit({ p: 'public' })).encrypted).toEqual(['p']);
  });

  it('is encrypted where it overrides the secret of a base, unless it was cleartext before', async () => {
    await world.set(shared, 'p', 'one');
    await world.release(shared);
    await world.save(billing, 'a: 1\n', ['shop/shared']);
    expect((await edit({ p: 'hunter2' })).encrypted).toEqual(['p']);
    expect(await world.stored()).not.toContain('hunter2');
    await edit({ p: 'public' }, true);
    expect((await edit({ a: 2 })).encrypted).toBeUndefined();
  });

  it("is encrypted while only the draft of its app's own base has the secret", async () => {
    await world.save(shared, 'a: 0\n');
    await world.release(shared);
    await world.save(billing, 'a: 1\n', ['shop/shared']);
    await world.set(shared, 'p', 'one');
    expect((await edit({ p: 'hunter2' })).encrypted).toEqual(['p']);
  });

  it('is encrypted while a draft still has the secret that a rollback has removed', async () => {
    await world.save(billing, 'a: 1\n');
    await world.release(billing);
    await world.set(billing, 'p', 'one');
    await world.release(billing);
    await edit({ a: 2 });
    await world.center.rollbacks.rollback(root, billing);
    expect((await edit({ p: 'hunter2' })).encrypted).toEqual(['p']);
  });

  it("is rejected in an invalid text if only a base has the secret, without the base's path", async () => {
    await world.set(shared, 'internal.password', 'one');
    await world.release(shared);
    await world.save(billing, 'a: 1\n', ['shop/shared']);
    await expect(world.save(billing, 'a: [\ninternal:\n  password: hunter2\n')).rejects.toThrow(
      "syntax error, so a new value for the secret named 'password' cannot be encrypted",
    );
    expect(await world.stored()).not.toContain('hunter2');
    await world.save(billing, 'a: [\n');
  });

  it('is rejected in an invalid text after the draft has removed the secret', async () => {
    await world.set(billing, 'password', 'one');
    await world.release(billing);
    await world.save(billing, 'a: 1\n');
    await expect(world.save(billing, 'a: [\npassword: hunter2\n')).rejects.toThrow('syntax error');
    expect(await world.stored()).not.toContain('hunter2');
    await edit({ password: 'public' }, true);
    await world.save(billing, 'a: [\npassword: public\n');
  });

  it('is encrypted while only a running rollout has the secret', async () => {
    await world.set(billing, 'p', 'one');
    const plan = { steps: ['1'], manual: true };
    await world.center.app.get(RolloutService).start(root, { env: 'prod', documents: [billing], plan });
    expect((await edit({ p: 'hunter2' })).encrypted).toEqual(['p']);
  });

  it('is encrypted by a promotion', async () => {
    await world.save(dev, 'p: hunter2\n');
    await world.release(dev);
    await world.set(billing, 'p', 'first');
    const [source, target] = await Promise.all(
      [dev, billing].map((id) => world.center.drafts.read(root, id)),
    );
    const pair = { source: source!, target: target! };
    expect(planPromotion(pair, { overwrite: true, cleartext: true }).save).toMatchObject({ cleartext: true });
    const { save } = planPromotion(pair, { overwrite: true });
    expect((await world.center.drafts.save(root, billing, save!)).encrypted).toEqual(['p']);
  });

  it('is encrypted in a list, where rollbacks and purges find it too', async () => {
    await world.save(
      billing,
      'db:\n  - { host: a, password: hunter1 }\n  - { host: b, password: hunter2 }\n',
    );
    await world.release(billing);
    for (const path of ['db.0.password', 'db.1.password']) {
      expect(await world.set(billing, path)).toMatchObject({ wasReleasedInCleartext: true });
      await world.release(billing);
    }
    await world.center.rollbacks.rollback(root, { ...billing, to: '2' });
    const purged = await world.center.app.get(CleartextPurgeService).purge(root, billing, {});
    expect(purged).toEqual({ paths: ['db.0.password', 'db.1.password'], releases: ['1', '2'] });
    expect((await edit({ db: [{ host: 'c', password: 'hunter3' }] })).encrypted).toEqual(['db.0.password']);
    expect(await world.reveal(billing, 'db.0.password', 'draft')).toBe('hunter3');
    expect(await world.stored()).not.toContain('hunter');
  });
});

describe('reveal', () => {
  it('needs the role revealer or admin, and is audited without the value', async () => {
    await world.set(billing, 'p', 'hunter2');
    await world.release(billing);
    const reveal = (role: string) =>
      world.secrets.reveal(userWith('li', `config:${role}`), billing, { path: 'p' });
    for (const role of ['releaser:*/*/*', 'revealer:dev/*/*', 'admin:*/pay/*'])
      await expect(reveal(role)).rejects.toMatchObject({ code: 'forbidden' });
    expect(await world.stored('/conclave/audit/')).not.toContain('secret-revealed');
    for (const role of ['revealer:prod/shop/billing', 'admin:*/shop/*'])
      expect(await reveal(role)).toEqual({ value: 'hunter2' });
    expect((await world.stored('/conclave/audit/')).match(/"li".*"secret-revealed".*"p"/g)).toHaveLength(2);
    const revealer = userWith('li', 'config:revealer:prod/shop/billing');
    const denied = [
      () => world.appKeys.reveal(revealer, { env: 'prod', app: 'shop' }),
      () => world.secrets.set(revealer, billing, { secrets: [{ path: 'p', value: 'x' }] }),
    ];
    for (const call of denied) await expect(call()).rejects.toMatchObject({ code: 'forbidden' });
  });
});

describe('earlier cleartext', () => {
  beforeEach(async () => {
    for (const content of ['p: hunter2\n', 'a: 1\n', 'a: 1\np: hunter3\n']) {
      await world.save(billing, content);
      await world.release(billing);
    }
    expect(await world.set(billing, 'p')).toMatchObject({ wasReleasedInCleartext: true });
    await world.release(billing);
  });

  it('is encrypted by a rollback', async () => {
    await world.center.rollbacks.rollback(root, { ...billing, to: '1', secrets: 'restore' });
    expect(await world.stored('/conclave/config/')).not.toContain('hunter');
    expect(await world.reveal(billing, 'p')).toBe('hunter2');
  });

  it('is purged from releases and from their summaries of changes', async () => {
    const purges = world.center.app.get(CleartextPurgeService);
    const outcome = { paths: ['p'], releases: ['1', '3'] };
    expect(await purges.purge(root, billing, { dryRun: true })).toEqual(outcome);
    expect(await world.stored()).toContain('hunter2');
    await expect(purges.purge(userWith('li', 'config:releaser:*/*/*'), billing, {})).rejects.toThrow('admin');
    expect(await purges.purge(root, billing, {})).toEqual(outcome);
    expect(await world.stored()).not.toContain('hunter');
    expect(JSON.stringify(await world.center.activity.list(root, 'prod'))).not.toContain('hunter');
    expect(await purges.purge(root, billing, {})).toEqual({ paths: [], releases: [] });
  });
});

describe('a copy to another place', () => {
  beforeEach(async () => {
    await world.save(dev, 'a: 1\n');
    await world.set(dev, 'db.password', 'hunter2');
    await world.release(dev);
  });

  it('is promoted only on request, and with reveal on the source', async () => {
    const [source, target] = await Promise.all(
      [dev, billing].map((id) => world.center.drafts.read(root, id)),
    );
    const pair = { source: source!, target: target! };
    expect(planPromotion(pair).skipped).toEqual(compareReleases(pair).values.slice(1));
    const save = planPromotion(pair, { secrets: true }).save!;
    const roles = ['config:viewer:dev/shop/*', 'config:admin:prod/shop/*'];
    await expect(world.center.drafts.save(userWith('li', ...roles), billing, save)).rejects.toThrow(
      'revealer',
    );
    await world.center.drafts.save(userWith('li', ...roles, 'config:revealer:dev/shop/*'), billing, save);
    await world.release(billing);
    expect(await world.reveal(billing, 'db.password')).toBe('hunter2');
    expect(await world.stored('/conclave/audit/')).toContain('secrets-copied');
  });

  it('is encrypted again by a clone, and cannot be released if the user could not reveal it', async () => {
    const clones = world.center.app.get(CloneService);
    const source = { kind: 'namespace', app: 'shop', namespace: 'billing' } as const;
    expect((await clones.clone(root, source, { name: 'copy' })).warnings).toEqual([]);
    expect(await world.reveal({ ...dev, namespace: 'copy' }, 'db.password', 'draft')).toBe('hunter2');
    const li = userWith('li', 'config:viewer:*/shop/*', 'config:admin:*/pay/*');
    const { warnings } = await clones.clone(li, source, { app: 'pay', name: 'copy' });
    expect(warnings).toMatchObject([{ kind: 'encrypted' }]);
    const copy = { env: 'dev', app: 'pay', namespace: 'copy' };
    await expect(world.release(copy)).rejects.toThrow('was encrypted for another');
    await world.set(copy, 'db.password', 'own');
    await world.center.releases.release(root, { env: 'dev', documents: [copy], includeOthers: true });
  });
});
