import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { planImport, readExport, readSource, singleFile, writeImport } from '@conclave/center-api/archive';
import { beforeAll, describe, expect, it } from 'vitest';
import { password } from '../behavior-fixture.js';
import { apolloItems, ImportFixture } from '../import-fixture.js';

const env = 'dev';
const roles = {
  ann: ['config:admin:*/shop/*'],
  bob: ['config:admin:*/pay/*'],
  editor: ['config:editor:dev/shop/*'],
  viewer: ['config:viewer:dev/shop/*'],
};
type User = keyof typeof roles | 'root';
const fixture = new ImportFixture().use();

async function plan(user: User, files: Readonly<Record<string, string>>, create = true) {
  const listed = Object.entries(files).map(([path, text]) => singleFile(path, new Blob([text])));
  const { documents } = await readSource(fixture.as(user), listed, { env });
  return planImport(fixture.as(user), documents, { env, create });
}

const run = async (user: User, files: Readonly<Record<string, string>>) =>
  writeImport(fixture.as(user), await plan(user, files));

beforeAll(async () => {
  for (const name of [env, 'prod']) await fixture.api.createEnv({ name });
  await run('root', {
    'pay+default+PUB.db.properties': apolloItems({ x: '1', y: '2' }),
    'pay+north+PUB.db.properties': apolloItems({ y: '3' }),
    'pay+PUB.db.appnamespace.metadata': JSON.stringify({ name: 'PUB.db', appId: 'pay', isPublic: true }),
  });
  await run('root', { 'pay/main.yaml': 'a: 1', 'shop/base.properties': 'a=1' });
  await fixture.releaseAll();
  await fixture.enableAuthentication(roles);
});

describe("an override of another team's public namespace", () => {
  const files = {
    'shop+default+PUB.db.properties': apolloItems({ x: '9' }),
    'shop+north+PUB.db.properties': '[]',
  };
  const north = { env, app: 'shop', namespace: 'PUB.db+north' };

  it('is linked without a role in that team, and keeps its links', async () => {
    expect((await run('ann', files)).rejected).toEqual([]);
    expect((await plan('root', files)).documents).toMatchObject([{ outcome: 'same' }, { outcome: 'same' }]);
    const unchanged = {
      outcome: 'same',
      notices: expect.not.arrayContaining([expect.stringMatching(/public/)]) as unknown,
    };
    expect((await plan('ann', files)).documents).toMatchObject([unchanged, unchanged]);
    await run('ann', { ...files, 'shop+default+PUB.db.properties': apolloItems({ x: '8' }) });
    const { draft } = await fixture.as('ann').namespace(north);
    expect(draft).toMatchObject({ content: 'x=8\n', extends: ['pay/%50%55%42.db%2Bnorth'] });
  });

  it('keeps a link that was added by hand, and reports one that the source removes', async () => {
    const cluster = { env, app: 'shop', namespace: 'application+north' };
    const empty = { 'shop+default+application': apolloItems({ a: '1' }), 'shop+north+application': '[]' };
    await run('ann', empty);
    const seen = (await fixture.as('ann').namespace(cluster)).draft?.revision ?? '0';
    await fixture
      .as('ann')
      .saveDraft(cluster, { content: '', extends: ['shop/application', 'shop/base'], seen });
    expect((await plan('ann', empty)).documents[1]?.outcome).toBe('same');
    const { documents } = await run('ann', { ...empty, 'shop+north+application': apolloItems({ a: '2' }) });
    expect(documents[1]?.notices).toContain('no longer extends shop/application');
    expect((await fixture.as('ann').namespace(cluster)).draft?.extends).toEqual(['shop/base']);
  });

  it('rejects a private base before it creates the namespace', async () => {
    const document = { file: 'f', app: 'shop', namespace: 'a', format: 'yaml', content: '' } as const;
    const planned = await planImport(fixture.as('ann'), [{ ...document, extends: ['pay/main'] }], {
      env,
      create: true,
    });
    expect((await writeImport(fixture.as('ann'), planned)).rejected[0]?.reason).toMatch(
      /pay\/main, which is not public/,
    );
    expect(await fixture.as('ann').namespaces(env, 'shop')).not.toContainEqual(
      expect.objectContaining({ namespace: 'a' }),
    );
  });
});

describe('the plan', () => {
  it.each([
    ['ann', 'pay/main.yaml', true, 'config:editor:dev/pay/main'],
    ['ann', 'pay/main.yaml', false, 'config:editor:dev/pay/main'],
    ['ann', 'shop/qa/base.properties', true, 'config:admin:*/*/*'],
    ['editor', 'shop/new.yaml', true, 'config:admin:*/shop/*'],
    ['viewer', 'shop/base.properties', true, 'config:editor:dev/shop/base'],
  ] as const)('names the role that %s lacks for %s (create: %s)', async (user, file, create, role) => {
    expect(await plan(user, { [file]: '' }, create)).toMatchObject({
      documents: [],
      rejected: [{ code: 'forbidden', reason: expect.stringContaining(role) as string }],
    });
  });

  it('needs no more roles than the config center', async () => {
    expect((await plan('viewer', { 'shop/base.properties': 'a=1' })).rejected).toEqual([]);
    expect((await run('editor', { 'shop/base.properties': 'a=2' })).rejected).toEqual([]);
  });

  it('fails a dry run', async () => {
    const folder = fixture.folder({ 'pay/main.yaml': '', 'shop/t.yaml': '' });
    const { code, text } = await fixture.import(folder, '--create', '--dry-run', '--user', `ann:${password}`);
    expect(text).toMatch(/rejected pay\/main\.yaml: you do not have permission.*nothing was imported/s);
    expect(code).toBe(1);
  });
});

describe('a .env file', () => {
  const text = 'ZIP=007\nDEBUG=true\nDB_PASSWORD=hunter2\nAPI_TOKEN=abc\n# OLD=hunter1\n';
  const name = (namespace: string) => ({ env, app: 'shop', namespace });
  async function planEnv(
    user: User,
    namespace: string,
    file: string,
    secrets: readonly string[] = [],
    isReadOnly = false,
  ) {
    const options = { ...name(namespace), secrets, isSingleFile: true };
    const { documents } = await readSource(fixture.as(user), [singleFile('.env', new Blob([file]))], options);
    return planImport(fixture.as(user), documents, {
      env,
      create: true,
      compareReleases: isReadOnly,
      isReadOnly,
    });
  }
  const importEnv = async (...given: Parameters<typeof planEnv>) =>
    (await writeImport(fixture.as(given[0]), await planEnv(...given))).documents[0];
  const drift = async (user: User, namespace: string, file: string, secrets: readonly string[] = []) =>
    (await planEnv(user, namespace, file, secrets, true)).documents[0]?.release;
  const release = (namespace: string) =>
    fixture.as('root').release({ env, documents: [{ app: 'shop', namespace }] });

  it.each(['yaml', 'json', 'properties'] as const)(
    'encrypts the chosen values in %s, and can be repeated',
    async (format) => {
      await fixture.as('ann').createNamespace('shop', { name: format, format });
      const first = await importEnv('editor', format, text, ['DB_PASSWORD']);
      expect(first).toMatchObject({
        outcome: 'new',
        format,
        notices: ['encrypts: DB_PASSWORD', 'encrypts new secrets: API_TOKEN'],
      });
      expect(JSON.stringify(await fixture.as('root').namespace(name(format)))).not.toContain('hunter');
      await release(format);
      expect(await fixture.as('root').secrets.reveal(name(format), { path: 'DB_PASSWORD' })).toEqual({
        value: 'hunter2',
      });
      expect((await planEnv('ann', format, text, ['DB_PASSWORD'])).documents).toMatchObject([
        { outcome: 'same' },
      ]);
      expect(await importEnv('editor', format, text, ['DB_PASSWORD'])).toMatchObject({ outcome: 'same' });
      expect(await importEnv('editor', format, text.replace('hunter2', 'hunter3'))).toMatchObject({
        outcome: 'changed',
      });
      const { notices } = (await importEnv('editor', format, 'ZIP=007'))!;
      expect(notices).toContain('keeps the secrets that the file omits: DB_PASSWORD, API_TOKEN');
      expect(notices).toContain('removes the keys that the file omits: DEBUG');
      const kept = await fixture
        .as('root')
        .secrets.reveal(name(format), { path: 'DB_PASSWORD', from: 'draft' });
      expect(kept).toEqual({ value: 'hunter3' });
    },
  );

  it('is compared with the release, whatever the draft has', async () => {
    await fixture.as('ann').createNamespace('shop', { name: 'drift' });
    await fixture.as('ann').editDraft(name('drift'), { set: { API_TOKEN: 'abc' }, cleartext: true });
    await importEnv('ann', 'drift', text, ['DB_PASSWORD']);
    expect(await drift('ann', 'drift', text)).toEqual({ state: 'none' });
    await release('drift');
    const changed = text.replace('hunter2', 'hunter3').replace('007', '7');
    await importEnv('ann', 'drift', changed);
    expect(await drift('ann', 'drift', text)).toEqual({ state: 'same' });
    expect(await drift('ann', 'drift', changed)).toEqual({ state: 'differs', paths: ['ZIP', 'DB_PASSWORD'] });
    expect(await drift('ann', 'drift', text, ['API_TOKEN'])).toEqual({
      state: 'differs',
      paths: ['API_TOKEN'],
    });
    expect(await drift('viewer', 'drift', text)).toEqual({ state: 'unknown', uncompared: ['DB_PASSWORD'] });
    expect(await drift('viewer', 'drift', text.replace('hunter2', ''))).toEqual({ state: 'same' });
    expect((await importEnv('ann', 'drift', text, ['API_TOKEN']))?.notices.join()).toMatch(
      /released in cleartext.*API_TOKEN/,
    );
  });

  it('has an exit code for drift, and for a secret that cannot be compared', async () => {
    const file = join(fixture.folder({ '.env.dev': text }), '.env.dev');
    const check = (user: User, ...flags: readonly string[]) =>
      fixture.import(file, '--app', 'shop', '--user', `${user}:${password}`, '--fail-on-drift', ...flags);
    const unreleased = await check('ann', '--secret', 'DB_PASSWORD', '--output', 'json');
    expect(unreleased.text).toMatch(/"state": "none"/);
    expect(unreleased.text).not.toContain('hunter');
    await importEnv('ann', 'env', text, ['DB_PASSWORD']);
    await release('env');
    const [same, unknown] = await Promise.all([check('ann'), check('viewer')]);
    expect(unknown.text).toMatch(/cannot compare the secrets DB_PASSWORD.*config:revealer:dev\/shop\/env/);
    expect([unreleased.code, same.code, unknown.code]).toEqual([6, 0, 1]);
  });
});

describe('an export', () => {
  it('fails and writes nothing if the user cannot view the app', async () => {
    const folder = fixture.folder();
    const { code, stderr } = await fixture.config('export', folder, 'pay', '--user', `ann:${password}`);
    expect(stderr).toMatch(/permission to view.*nothing was exported.*config:viewer:dev\/pay\/\*/);
    expect([code, readdirSync(folder)]).toEqual([1, []]);
  });

  it('distinguishes an empty environment from a forbidden or partly visible one', async () => {
    await expect(readExport(fixture.as('viewer'), { env: 'prod' })).rejects.toMatchObject({
      code: 'forbidden',
    });
    expect(await readExport(fixture.as('root'), { env: 'prod' })).toMatchObject({
      documents: [],
      isPartial: false,
    });
    expect(await readExport(fixture.as('bob'), { env })).toMatchObject({ isPartial: true });
    expect(await readExport(fixture.as('bob'), { env, app: 'pay' })).toMatchObject({ isPartial: false });
  });
});
