import { strToU8, zipSync } from 'fflate';
import { describe, expect, it } from 'vitest';
import { readArchive } from './archive.js';

function zipped(files: Readonly<Record<string, string>>): Uint8Array {
  return zipSync(Object.fromEntries(Object.entries(files).map(([path, text]) => [path, strToU8(text)])));
}

const item = (key: string, value: string, lineNum: number, comment?: string) => ({
  id: 0,
  namespaceId: 0,
  key,
  type: 0,
  value,
  lineNum,
  ...(comment === undefined ? {} : { comment }),
});

describe("an export of Apollo's portal", () => {
  const items = [
    item('retry.max', '5', 3, 'for slow banks'),
    item('', '', 1, '# billing'),
    item('', '', 2),
    item('path', 'C:\\new\nline', 4),
  ];
  const archive = readArchive(
    zipped({
      'apollo/SampleApp/app.metadata': '{"appId":"SampleApp"}',
      'platform+TEST1.db.appnamespace.metadata':
        '{"name":"TEST1.db","appId":"platform","format":"properties","isPublic":true,"comment":"databases"}',
      'apollo/SampleApp/DEV/default.cluster.metadata': '{"name":"default"}',
      'apollo/SampleApp/DEV/SampleApp+default+application.properties': JSON.stringify(items),
      'apollo/SampleApp/DEV/SampleApp+default+limits.yml': JSON.stringify([item('content', 'a: 1\n', 1)]),
      'apollo/SampleApp/DEV/SampleApp+north+application.properties': '[]',
      'apollo/SampleApp/DEV/SampleApp+default+TEST1.db.properties': JSON.stringify([item('host', 'db-2', 1)]),
      'apollo/platform/DEV/platform+default+TEST1.db.properties': 'host = db-1\n',
    }),
    'dev',
  );

  it('keeps names, comments, order and values', () => {
    expect(archive.kind).toBe('apollo');
    expect(archive.skipped).toEqual([]);
    const [application, limits, north] = archive.documents;
    expect(application).toEqual({
      file: 'apollo/SampleApp/DEV/SampleApp+default+application.properties',
      env: 'DEV',
      app: 'SampleApp',
      namespace: 'application',
      format: 'properties',
      content: '# billing\n\n# for slow banks\nretry.max=5\npath=C:\\\\new\\nline\n',
    });
    expect(limits).toMatchObject({ namespace: 'limits.yml', format: 'yaml', content: 'a: 1\n' });
    expect(north).toMatchObject({ namespace: 'application+north', content: '' });
  });

  it.each([
    ['{"timeout":"100"}', /found a JSON object/],
    ['{\n  "items": [{"key":"a"', /found a JSON object/],
    ['["a"]', /no string key or value/],
    ['[{"key":"a","value":1}]', /no string key or value/],
    ['[{"key":"a","val', /invalid or truncated/],
  ])('rejects %j as a properties namespace', (text, reason) => {
    expect(() => readArchive(zipped({ 'a+default+b.properties': text }), 'dev')).toThrow(reason);
  });

  it('accepts a JSON object as the plain text of a JSON namespace', () => {
    const { documents } = readArchive(zipped({ 'a+default+b.json': '{"a":1}' }), 'dev');
    expect(documents).toMatchObject([{ content: '{"a":1}' }]);
  });

  it("merges an app's own values over the public namespace of another app", () => {
    const [, , , own, shared] = archive.documents;
    expect(own).toMatchObject({ app: 'SampleApp', extends: ['platform/%54%45%53%541.db'] });
    expect(shared).toMatchObject({ isPublic: true, description: 'databases', content: 'host = db-1\n' });
  });
});

describe("an export of Nacos's console", () => {
  const files = {
    'DEFAULT_GROUP/billing.yaml': 'retry: 5\n',
    'DEFAULT_GROUP/rules': '{"a": 1}',
    'DEFAULT_GROUP/pom.xml': '<a/>',
  };

  it('takes formats and descriptions from its metadata', () => {
    const metadata =
      'metadata:\n- dataId: rules\n  group: DEFAULT_GROUP\n  type: json\n  appName: ""\n  desc: who may\n';
    const { kind, documents } = readArchive(zipped({ ...files, '.metadata.yml': metadata }), 'dev');
    expect(kind).toBe('nacos');
    expect(documents.map(({ namespace, format }) => [namespace, format])).toEqual([
      ['billing.yaml', 'yaml'],
      ['rules', 'json'],
      ['pom.xml', 'text'],
    ]);
    expect(documents[1]).toMatchObject({ app: 'DEFAULT_GROUP', description: 'who may' });
  });

  it('takes the format from the extension if the type is text', () => {
    const metadata = 'metadata:\n- dataId: billing.yaml\n  group: DEFAULT_GROUP\n  type: text\n';
    const { documents } = readArchive(zipped({ ...files, '.metadata.yml': metadata }), 'dev');
    expect(documents[0]).toMatchObject({ namespace: 'billing.yaml', format: 'yaml' });
  });

  it('is also read in the old format, and when a Mac has packed it again inside a folder', () => {
    const again = Object.fromEntries(
      Object.entries({ ...files, '.meta.yml': 'DEFAULT_GROUP.billing~yaml.app=shop\r\n' }).map(
        ([path, text]) => [`nacos_config_export/${path}`, text],
      ),
    );
    const { documents } = readArchive(zipped({ ...again, '__MACOSX/nacos/._rules': 'x' }), 'dev');
    expect(documents.map(({ app, namespace }) => `${app}/${namespace}`)).toEqual([
      'DEFAULT_GROUP/billing.yaml',
      'DEFAULT_GROUP/rules',
      'DEFAULT_GROUP/pom.xml',
    ]);
  });
});

describe('an archive', () => {
  it('in the layout of `conclave dev` is read with its names', () => {
    const { kind, documents, skipped } = readArchive(
      zipped({ 'shop/billing.yaml': 'a: 1\n', 'shop/prod/mail.json': '{}', 'shop/notes.md': 'x' }),
      'dev',
    );
    expect(kind).toBe('folder');
    expect(documents.map(({ env, namespace }) => `${env} ${namespace}`)).toEqual([
      'dev billing',
      'prod mail',
    ]);
    expect(skipped).toMatchObject([{ file: 'shop/notes.md' }]);
  });

  it('without usable documents is rejected with a reason and an alternative', () => {
    expect(() => readArchive(strToU8('retry: 5'), 'dev')).toThrow(/not a zip archive/);
    expect(() => readArchive(zipped({ 'a.txt': 'x' }), 'dev')).toThrow(/export of Apollo or Nacos/);
    const damaged = zipSync({ 'shop/billing.yaml': Uint8Array.of(0x61, 0xe4) });
    expect(() => readArchive(damaged, 'dev')).toThrow(/shop\/billing\.yaml: .*UTF-8/);
  });
});
