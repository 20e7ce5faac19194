import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { type NamespaceId } from '@conclave/config-model';
import { beforeAll, describe, expect, it } from 'vitest';
import { apolloItems, ImportFixture } from '../import-fixture.js';

const fixture = new ImportFixture().use();

beforeAll(async () => {
  for (const name of ['dev', 'eu']) await fixture.api.createEnv({ name });
});

const idOf = (app: string, namespace = 'main'): NamespaceId => ({ env: 'dev', app, namespace });
const importFile = (app: string, name: string, content: string, ...flags: readonly string[]) =>
  fixture.import(join(fixture.folder({ [name]: content }), name), '--app', app, '--create', ...flags);
const draftOf = async (id: NamespaceId) => (await fixture.api.namespace(id)).draft?.content;

describe('an empty file', () => {
  beforeAll(() => fixture.publish(idOf('filled'), 'a=1'));

  it.each([
    ['main.yaml', ''],
    ['main.yaml', '# generated\n---\n'],
    ['main.json', '{}'],
    ['main.env', '\n'],
    ['main.properties', '[]'],
  ])('named %s with %j does not replace released values', async (name, content) => {
    const { code, text } = await importFile('filled', name, content, '--overwrite');
    expect(text).toContain('would remove the released values of filled/main');
    expect([code, await draftOf(idOf('filled'))]).toEqual([2, undefined]);
  });

  it('counts as drift', async () => {
    expect((await importFile('filled', 'main.yaml', '', '--fail-on-drift')).code).toBe(6);
  });

  it('is accepted if the release has only secrets, which the import keeps', async () => {
    await fixture.cli('config set vault/main --secret pin --create', { input: '12' });
    await fixture.run('config release vault/main');
    expect((await importFile('vault', 'main.yaml', '# no plain values\n')).code).toBe(0);
  });

  it('is accepted from an export only if the exported release was empty', async () => {
    await importFile('saved', 'main.yaml', '# nothing yet\n');
    await fixture.run('config release saved/main');
    await fixture.publish(idOf('saved', 'other'), 'a=1');
    const folder = fixture.folder();
    await fixture.config('export', folder, 'saved');
    await fixture.publish(idOf('saved'), 'a=1');
    writeFileSync(join(folder, 'saved/dev/other.yaml'), '');
    expect((await fixture.import(folder, '--keep-going')).text).toContain('rejected saved/dev/other.yaml');
    expect(await draftOf(idOf('saved'))).toBe('# nothing yet\n');
  });
});

describe('a file with Spring profiles', () => {
  it('is rejected, unless its name ends with .txt', async () => {
    const content = 'a: 1\n---\nspring.config.activate.on-profile: prod\na: 2\n';
    expect(await importFile('spring', 'main.yml', content)).toEqual({
      code: 2,
      text: expect.stringMatching(/line 2.*split the file, or add \.txt/) as string,
    });
    await importFile('spring', 'main.yml.txt', content);
    expect(await draftOf(idOf('spring', 'main.yml'))).toBe(content);
  });
});

describe('the name of a single file', () => {
  it.each(['.env.production', 'staging.env', '.env.eu', 'application-prod.properties'])(
    '%s needs a chosen environment',
    async (name) => {
      expect(await importFile('named', name, 'A=1', '--dry-run')).toEqual({
        code: 2,
        text: expect.stringMatching(/suggests the environment.*--env/) as string,
      });
      expect((await importFile('named', name, 'A=1', '--dry-run', '--env', 'dev')).code).toBe(0);
    },
  );

  it.each(['.env.development', '.env.local', 'products.properties'])('%s fits the default', async (name) => {
    expect((await importFile('named', name, 'A=1', '--dry-run')).code).toBe(0);
  });
});

describe("another author's draft", () => {
  const importAs = (author: string, content: string, ...flags: readonly string[]) =>
    importFile('team', 'main.yaml', content, '--author', author, ...flags);

  it('is replaced only with --overwrite, even after a later edit of your own', async () => {
    await importAs('bob', 'a: 1\n');
    expect((await importAs('bob', 'a: 2\n')).code).toBe(0);
    expect((await importAs('eve', 'a: 2\n')).text).toContain('1 unchanged');
    await fixture.config('set', 'team/main', 'b=1', '--author', 'eve');
    expect(await importAs('eve', 'a: 3\n')).toEqual({
      code: 3,
      text: expect.stringMatching(/unreleased changes by bob.*--overwrite/) as string,
    });
    expect(await draftOf(idOf('team'))).toBe('a: 2\nb: 1\n');
    expect((await importAs('bob', 'a: 3\n', '--fail-on-drift')).code).toBe(6);
    expect((await importAs('eve', 'a: 2\n', '--overwrite')).code).toBe(0);
    expect((await importAs('bob', 'a: 3\n', '--overwrite')).code).toBe(0);
    expect(await draftOf(idOf('team'))).toBe('a: 3\n');
  });
});

describe('a reference to a variable of the same .env file', () => {
  it.each([
    ['--expand', 'B: x\n'],
    ['--no-expand', 'B: ${A}\n'],
  ])('needs a choice such as %s', async (flag, line) => {
    const app = flag.slice(2);
    expect((await importFile(app, '.env', 'A=x\nB=${A}')).code).toBe(2);
    await importFile(app, '.env', 'A=x\nB=${A}', flag);
    expect((await draftOf(idOf(app, 'env')))?.replaceAll(/["']/g, '')).toContain(line);
  });
});

describe("the file of Apollo's Export button", () => {
  it.each([
    ['application.properties', { 'db.host': 'a=b' }, 'application', 'db.host=a=b\n'],
    ['redis.yml', { content: 'port: 1\n' }, 'redis.yml', 'port: 1\n'],
    ['limits.json', { content: '{"max":1}' }, 'limits.json', '{"max":1}'],
    ['notes.txt', { content: 'text' }, 'notes.txt', 'text'],
  ])('%s gives its items', async (name, items, namespace, content) => {
    expect((await importFile('button', name, apolloItems(items))).code).toBe(0);
    expect(await draftOf(idOf('button', namespace))).toBe(content);
  });

  it('is rejected if it is truncated', async () => {
    const { text } = await importFile('button', 'cut.properties', apolloItems({ a: '1' }).slice(0, -4));
    expect(text).toContain('invalid or truncated');
  });
});

describe('a new value that looks like a secret', () => {
  const content = 'host: db\npassword: hunter2\n';

  it('rejects its file before anything is created', async () => {
    const { code, text } = await importFile('undecided', 'main.yaml', content);
    expect(text).toMatch(/look like secrets: password; .*--secret.*--cleartext/);
    expect([code, text.includes('hunter2')]).toEqual([2, false]);
    expect(await fixture.api.apps()).not.toContainEqual(expect.objectContaining({ name: 'undecided' }));
  });

  it.each([
    ['--secret', /password: enc:v1:/],
    ['--cleartext', /password: hunter2/],
  ])('is stored as %s says, and later imports change nothing', async (flag, stored) => {
    const app = flag.slice(2);
    await importFile(app, 'main.yaml', content, flag);
    await fixture.run(`config release ${app}/main`);
    for (const flags of [[], ['--secret'], ['--cleartext']])
      expect((await importFile(app, 'main.yaml', content, ...flags)).text).toContain('1 unchanged');
    const { current, draft } = await fixture.api.namespace(idOf(app));
    expect([current?.content, draft]).toEqual([expect.stringMatching(stored), null]);
  });

  it('is encrypted in a .env file, even with --cleartext', async () => {
    await importFile('always', '.env', 'SHOP_MAINTENANCE_KEY=hunter2', '--cleartext');
    expect(await draftOf(idOf('always', 'env'))).toMatch(/^SHOP_MAINTENANCE_KEY: enc:v1:/);
  });
});

describe('an encrypted Nacos document', () => {
  it.each([
    ['cipher-aes-a.properties', '# hunter1\nsigning=hunter0\nsigning=hunter2\n'],
    ['cipher-aes-b.yaml', 'partners:\n  - signing: hunter2 # hunter1\n'],
    ['cipher-aes-c.xml', '<signing>hunter2</signing>'],
  ])('named %s keeps no cleartext, and can be imported again', async (name, content) => {
    const archive = fixture.zip({ [`DEFAULT_GROUP/${name}`]: content });
    expect((await fixture.import(archive, '--create', '--cleartext')).code).toBe(0);
    const draft = await draftOf(idOf('DEFAULT_GROUP', name));
    expect(draft).toContain('enc:v1:');
    expect(draft).not.toContain('hunter');
    expect((await fixture.import(archive)).text).toContain('1 unchanged');
  });
});
