import { type EditDraft, planPromotion, type SaveDraft } from '@conclave/center-api';
import { declaredRowKey, encodeDeclared } from '@conclave/config-model';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { billing, root, SecretWorld } from '../../testing/secret-world.js';
import { userWith } from '../../testing/test-center.js';

let world: SecretWorld;
beforeEach(async () => void (world = await SecretWorld.open()));
afterEach(() => world.close());

const edit = (request: EditDraft, id = billing) => world.center.drafts.edit(root, id, request);
const asksFor = (...paths: string[]) => ({ code: 'invalid', reason: 'likely-secrets', paths });

async function save(content: string, request: Partial<SaveDraft> = {}) {
  const seen = (await world.center.drafts.read(root, billing)).draft?.revision ?? '0';
  return world.center.drafts.save(root, billing, { content, seen, ...request });
}

async function declareSecret(path: string): Promise<void> {
  const namespaces = new Map([['shop/billing', { keys: [{ path, secret: true }], isOpen: false }]]);
  const row = encodeDeclared({ reportedAt: 1_800_000_000_000, namespaces });
  await world.client.kv.put(declaredRowKey('prod', 'shop', 'build'), row);
  await expect.poll(async () => (await world.center.drafts.read(root, billing)).secretPaths).toEqual([path]);
}

describe('a new value that looks like a secret', () => {
  it.each([
    ['yaml', 'db:\n  password: hunter2-long\n  copy: is hunter2-long\nttl: 5\n', ['db.password', 'db.copy']],
    ['yaml', 'replicas:\n  - host: a\n    token: hunter2\n', ['replicas.0.token']],
    ['json', '{ "url": "postgres://app:hunter2@db/shop" }', ['url']],
    ['properties', 'OPS_MAINTENANCE_KEY=hunter2\nCACHE_KEY=users\n', ['OPS_MAINTENANCE_KEY']],
    ['text', '<db>\n  <password>hunter2</password>\n</db>\n', ['']],
  ] as const)('is rejected until it is encrypted, in %s %j', async (format, content, paths) => {
    await expect(save(content, { format })).rejects.toMatchObject(asksFor(...paths));
    await save(content, { format, encrypt: paths });
    expect(await world.stored()).not.toContain('hunter2');
  });

  it('is stored in cleartext on request, which decrypts no secret, and is not rejected again', async () => {
    await world.set(billing, 'password', 'old');
    const set = { password: 'hunter2', token: 'open' };
    await expect(edit({ set })).rejects.toMatchObject(asksFor('token'));
    expect(await edit({ set, cleartextPaths: ['password', 'token'] })).toMatchObject({
      encrypted: ['password'],
    });
    expect((await edit({ set: { token: 'other' } })).content).toContain('token: other');
    expect(await world.stored()).not.toContain('hunter2');
  });

  it('fails the preview of an import if a YAML alias prevents its encryption', async () => {
    const preview = (content: string) =>
      world.center.drafts.previewSecrets(root, billing, { content, format: 'yaml', autoEncrypt: 'likely' });
    await expect(preview('password: &both admin\nuser: *both\n')).rejects.toMatchObject({
      code: 'invalid',
      message: expect.stringContaining('replace that alias with its value'),
    });
    const { recognized } = await preview('base: &base\n  password: hunter2\ncopy:\n  <<: *base\n');
    expect(recognized).toEqual(['base.password', 'copy.password']);
  });

  it('is rejected at a key that had no secret so far', async () => {
    await save('password: ""\ntoken: ${TOKEN}\nurl: postgres://db/shop\n');
    const set = { password: 'a', token: 'b', url: 'postgres://app:c@db/shop' };
    await expect(edit({ set })).rejects.toMatchObject(asksFor('password', 'token', 'url'));
  });

  it('is kept out of text with a syntax error, and checked when the text first parses', async () => {
    await save('token: released\n', { cleartextPaths: ['token'] });
    await world.release(billing);
    await expect(save('a: [\npassword: hunter2\n')).rejects.toThrow(
      /syntax error in line \d+, and 'password'/,
    );
    await save('token: other\npassword:\n  late\na: [\n');
    await expect(save('token: other\npassword:\n  late\n')).rejects.toMatchObject(asksFor('password'));
  });

  it('stays as it is in a promotion', async () => {
    const dev = { ...billing, env: 'dev' };
    await edit({ set: { password: 'open' }, cleartextPaths: ['password'] }, dev);
    await world.release(dev);
    await declareSecret('password');
    const [source, target] = [
      await world.center.drafts.read(root, dev),
      await world.center.drafts.read(root, billing),
    ];
    const saved = await world.center.drafts.save(root, billing, planPromotion({ source, target }).save!);
    expect(saved.content).toBe('password: open\n');
  });
});

describe('automatic encryption', () => {
  it('covers each new value of a declared secret, and leaves a stored one', async () => {
    await save('pin: stored\n');
    await declareSecret('pin');
    expect((await save('pin: stored\nother: 1\n')).content).toContain('pin: stored');
    expect(await edit({ set: { pin: 'hunter2' }, cleartextPaths: ['pin'] })).toMatchObject({
      encrypted: ['pin'],
    });
    expect(await world.stored()).not.toContain('hunter2');
  });

  it.each([
    ['likely', ['password']],
    ['all', ['user', 'password']],
  ] as const)(
    'covers %s values on request, and a repeated save changes nothing',
    async (autoEncrypt, encrypted) => {
      const content = 'user: app\npassword: hunter2\n';
      const first = await save(content, { autoEncrypt });
      expect(first.encrypted).toEqual(encrypted);
      expect((await save(content, { autoEncrypt })).content).toBe(first.content);
    },
  );

  it('needs the choice of cleartext without a keyring', async () => {
    const { drafts } = await world.openCenter(undefined);
    const request = { set: { token: 'open' }, autoEncrypt: 'likely' } as const;
    await expect(drafts.edit(root, billing, request)).rejects.toMatchObject({
      reason: 'no-master-key',
      paths: ['token'],
      message: expect.stringMatching(/--center-keyring.*--cleartext/),
    });
    expect((await drafts.edit(root, billing, { ...request, cleartextPaths: ['token'] })).content).toBe(
      'token: open\n',
    );
  });
});

it('previews a text for a viewer, also for a namespace that does not exist, and writes nothing', async () => {
  await world.set(billing, 'old', 'secret');
  await declareSecret('pin');
  const before = await world.stored();
  const viewer = userWith('vera', 'config:viewer:*/shop/*');
  const preview = (id: typeof billing) =>
    world.center.drafts.previewSecrets(viewer, id, { content: 'old: a\npin: b\ntoken: c\n' });
  expect(await preview(billing)).toEqual({
    replacing: ['old'],
    recognized: ['pin'],
    undecided: ['token'],
    canEncrypt: true,
  });
  expect(await preview({ ...billing, env: 'new', namespace: 'new' })).toMatchObject({ undecided: ['token'] });
  await expect(preview({ ...billing, app: 'pay' })).rejects.toMatchObject({ code: 'forbidden' });
  expect(await world.stored()).toBe(before);
});
