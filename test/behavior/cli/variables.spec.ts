import { readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';
import {
  planImport,
  readEnvExport,
  readSource,
  singleFile,
  type SourceOptions,
  writeImport,
} from '@conclave/center-api/archive';
import { isSealed, type NamespaceId, valuesOf } from '@conclave/config-model';
import dotenv from 'dotenv';
import { beforeAll, describe, expect, it } from 'vitest';
import { ImportFixture } from '../import-fixture.js';

const fixture = new ImportFixture().use();

beforeAll(() => fixture.api.createEnv({ name: 'dev' }));

const idOf = (app: string, namespace = 'env'): NamespaceId => ({ env: 'dev', app, namespace });

async function importText(app: string, text: string, options: Partial<SourceOptions> = {}) {
  const { api } = fixture;
  const files = [singleFile('.env', new Blob([text]))];
  const source = await readSource(api, files, { env: 'dev', app, isSingleFile: true, ...options });
  const plan = await writeImport(api, await planImport(api, source.documents, { env: 'dev', create: true }));
  return [...source.rejected, ...plan.rejected].map(({ reason }) => reason);
}

async function drafted(id: NamespaceId): Promise<Record<string, unknown>> {
  return Object.fromEntries(valuesOf((await fixture.api.namespace(id)).draft!)!);
}

async function secretsOf(id: NamespaceId): Promise<readonly string[]> {
  return Object.entries(await drafted(id)).flatMap(([name, value]) =>
    isSealed(String(value)) ? [name] : [],
  );
}

async function extend(app: string, namespace: string): Promise<void> {
  await fixture.api.release({ env: 'dev', documents: [{ app, namespace: 'env' }] });
  await fixture.api.createNamespace(app, { name: namespace });
  await fixture.api.saveDraft(idOf(app, namespace), { content: '', extends: [`${app}/env`], seen: '0' });
}

describe("a variable's JSON", () => {
  it('stays text through config set and the API, also over an inherited value or a secret', async () => {
    await importText('json', 'A={"id":1}\nB=\nKEY=x', { secrets: ['KEY'] });
    const text = '{"id": 12345678901234567890}';
    await fixture.config('set', 'json/env', `A=${text}`, 'NEW={"a": 1}', 'KEY={"k":1}');
    await fixture.api.editDraft(idOf('json'), { set: { B: { id: 2 } } });
    expect(await drafted(idOf('json'))).toMatchObject({ A: text, NEW: '{"a": 1}', B: '{"id":2}' });
    const key = await fixture.api.secrets.reveal(idOf('json'), { path: 'KEY', from: 'draft' });
    expect(key.value).toBe('{"k":1}');
    await extend('json', 'child');
    await fixture.api.editDraft(idOf('json', 'child'), { set: { A: { id: 3 }, db: { host: 'h' } } });
    expect(await drafted(idOf('json', 'child'))).toEqual({ A: '{"id":3}', 'db.host': 'h' });
  });
});

describe('the notes of an import', () => {
  it.each([
    ['yaml', 'ttl: ~\ndb:\n  ssl:\nlist: [null]\nword: "null"'],
    ['json', '{"ttl": null, "db": {"ssl": null}, "list": [null], "word": "null"}'],
  ])('list the keys whose null no application receives, in %s', async (format, content) => {
    const { text } = await fixture.import(
      fixture.folder({ [`nulls/${format}.${format}`]: content }),
      '--create',
    );
    expect(text).toMatch(/null removes a key.*: ttl, db\.ssl$/m);
    await fixture.api.release({ env: 'dev', documents: [{ app: 'nulls', namespace: format }] });
    const values = await fixture.read(idOf('nulls', format), ['ttl', 'db.ssl', 'list', 'word']);
    expect(values).toEqual(['(none)', '(none)', [null], 'null']);
  });

  it.each([
    ['zeros.yaml', 'pin: 0987654'],
    ['long.yaml', 'pin: 98765432109876543210'],
    ['large.json', '{"pin": 98765432109876543210}'],
  ])('give the position of a number in %s, but not its digits', async (name, content) => {
    const { text } = await fixture.import(fixture.folder({ [`notes/${name}`]: content }), '--create');
    expect(text).toMatch(/rejected .*line 1, column \d+: the number/);
    expect(text).not.toContain('987654');
  });
});

describe('import --expand', () => {
  it('encrypts every value that includes a secret, and finds no drift afterwards', async () => {
    const text = 'PIN=12\nA=a${PIN}\nB=b${A}\nAPI_TOKEN=34\nC=c${API_TOKEN}\nHOST=db\nD=${HOST}$';
    const file = join(fixture.folder({ '.env': text }), '.env');
    const flags = ['--app', 'expand', '--expand', '--secret', 'PIN'];
    expect(await fixture.import(file, '--create', ...flags)).toMatchObject({ code: 0 });
    expect(await secretsOf(idOf('expand'))).toEqual(['PIN', 'A', 'B', 'API_TOKEN', 'C']);
    expect(await drafted(idOf('expand'))).toMatchObject({ D: 'db$' });
    await fixture.releaseAll();
    expect(await fixture.api.secrets.reveal(idOf('expand'), { path: 'B' })).toEqual({ value: 'ba12' });
    expect(await fixture.import(file, '--fail-on-drift', ...flags)).toMatchObject({ code: 0 });
  });

  it('with --expand-all, also encrypts a value that includes a secret without braces', async () => {
    const file = join(fixture.folder({ '.env': 'PIN=12\nA=a$PIN\nHOST=db\nB=$HOST/$other' }), '.env');
    await fixture.import(file, '--create', '--app', 'all', '--expand-all', '--secret', 'PIN');
    expect(await secretsOf(idOf('all'))).toEqual(['PIN', 'A']);
    expect(await drafted(idOf('all'))).toMatchObject({ B: 'db/$other' });
  });

  it('encrypts a cleartext key once it includes a stored, inherited or recognized secret', async () => {
    await importText('later', 'PIN=12\nA=a12\nB=b', { secrets: ['PIN'] });
    await importText('later', 'PIN=12\nA=a${PIN}\nB=b', { expand: true });
    expect(await secretsOf(idOf('later'))).toEqual(['PIN', 'A']);
    await importText('later', 'B=${API_TOKEN}\nAPI_TOKEN=long-enough\nC=Bearer long-enough', {
      expand: true,
    });
    expect(await secretsOf(idOf('later'))).toEqual(['B', 'API_TOKEN', 'C', 'PIN', 'A']);
    await extend('later', 'child');
    await importText('later', 'PIN=56\nE=e${PIN}', { expand: true, namespace: 'child' });
    expect(await secretsOf(idOf('later', 'child'))).toEqual(['PIN', 'E']);
  });

  it('rejects a reference to a secret that the file leaves empty, and dotenvx ciphertext', async () => {
    await importText('empty', 'PIN=12', { secrets: ['PIN'] });
    expect(await importText('empty', 'PIN=\nA=a${PIN}', { expand: true })).toEqual([
      expect.stringContaining('A refers to the secret PIN, which the file leaves empty'),
    ]);
    expect(await importText('empty', `A=encrypted:${'B'.repeat(132)}`)).toEqual([
      expect.stringContaining('dotenvx decrypt'),
    ]);
  });
});

describe('export as .env', () => {
  it('writes a new private file that dotenv and the import read unchanged, with secrets encrypted', async () => {
    const plain = 'I18N=de\nno_proxy=a\nQ="it\'s"\nPEM="a\\nb"\nREF=${I18N}\nEMPTY=\n';
    await importText('out', `${plain}PIN=hunter2`, { secrets: ['PIN'], expand: false });
    await expect(readEnvExport(fixture.api, idOf('out'))).rejects.toThrow('has no release');
    await fixture.releaseAll();
    const file = join(fixture.folder(), '.env');
    const { stderr } = await fixture.config('export', file, 'out/env');
    expect(stderr).toMatch(/secrets stay encrypted: PIN\n/);
    const content = readFileSync(file, 'utf8');
    expect(dotenv.parse(content)).toEqual({ ...dotenv.parse(plain), PIN: expect.stringMatching(/^enc:v1:/) });
    expect(statSync(file).mode & 0o777).toBe(0o600);
    expect(await importText('out', content)).toEqual([]);
    expect((await fixture.api.namespace(idOf('out'))).draft).toBeNull();
    const again = await fixture.config('export', file, 'out/env');
    expect(again).toMatchObject({ code: 2, stderr: expect.stringContaining('already exists') });
  });

  it('writes nothing if a shell would execute a value', async () => {
    await importText('unsafe', `Q="it's $(date)"`);
    await fixture.releaseAll();
    const { code, stdout, stderr } = await fixture.config('export', '-', 'unsafe/env');
    expect([code, stdout.toString()]).toEqual([2, '']);
    expect(stderr).toMatch(/'Q' contains a single quote.*nothing was exported.*export the app to a folder/);
  });

  it('includes inherited values only on request', async () => {
    await importText('base', 'A=1');
    await extend('base', 'child');
    await fixture.api.editDraft(idOf('base', 'child'), { set: { B: 2 } });
    await fixture.releaseAll();
    const own = await readEnvExport(fixture.api, idOf('base', 'child'));
    expect(own).toMatchObject({ content: "B='2'\n", missingBases: ['base/env'] });
    const { stdout } = await fixture.config('export', '-', 'base/child', '--format=dotenv', '--effective');
    expect(stdout.toString()).toBe("A='1'\nB='2'\n");
  });

  // This enables authentication, so it is the last test.
  it("needs the role viewer, even for another team's public namespace", async () => {
    await importText('mine', 'A=1');
    await fixture.api.createNamespace('mine', { name: 'open', isPublic: true });
    await fixture.api.editDraft(idOf('mine', 'open'), { set: { A: 1 } });
    await fixture.releaseAll();
    await fixture.enableAuthentication({ ann: ['config:viewer:dev/mine/env'] });
    const ann = fixture.as('ann');
    expect(await readEnvExport(ann, idOf('mine'))).toMatchObject({ content: "A='1'\n" });
    await expect(readEnvExport(ann, idOf('mine', 'open'))).rejects.toMatchObject({ code: 'forbidden' });
  });
});
