import 'reflect-metadata';
import { symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { importDocuments, planImport, writeImport } from '@conclave/center-api/archive';
import { type ConfigRef } from '@conclave/client';
import { ConclaveModule, ConfigClass, ConfigKey, InjectConfig } from '@conclave/client/nest';
import { Injectable, Module } from '@nestjs/common';
import { NestFactory } from '@nestjs/core';
import { beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { apolloItems, ImportFixture } from '../import-fixture.js';

@ConfigClass({ namespace: 'application' })
class ApolloConfig {
  @ConfigKey('greeting', { default: 'default' }) readonly greeting!: string;
}

@ConfigClass({ namespace: 'DEFAULT_GROUP/orders.yml' })
class NacosConfig {
  @ConfigKey('pool.size', { default: 1 }) readonly size!: number;
}

@Injectable()
class Orders {
  constructor(
    @InjectConfig(ApolloConfig) readonly apollo: ConfigRef<ApolloConfig>,
    @InjectConfig(NacosConfig) readonly nacos: ConfigRef<NacosConfig>,
  ) {}
}

@Module({ imports: [ConclaveModule.forFeature([ApolloConfig, NacosConfig])], providers: [Orders] })
class OrdersModule {}

const fixture = new ImportFixture().use();

beforeAll(() => fixture.api.createEnv({ name: 'dev' }));

const read = (ref: string, ...paths: readonly string[]): Promise<readonly unknown[]> => {
  const [app = '', namespace = ''] = ref.split('/');
  return fixture.read({ env: 'dev', app, namespace }, paths);
};

describe('importing a folder', () => {
  it('keeps names in the current folder, lists other files, and can be repeated', async () => {
    const folder = fixture.folder({
      'shop/billing.yaml': 'a: 1\n',
      'shop/prod/mail.yaml': '',
      'x\x1b[31m.md': '',
    });
    const script = `cd '${folder}' && conclave config import . --create`;
    const { code, stderr } = await fixture.script(script);
    expect(code).toBe(0);
    expect(stderr).toMatch(/skipped shop\/prod\/mail\.yaml: .*--env prod\nskipped x\\u001b\[31m\.md: /);
    expect(await fixture.names('shop')).toEqual(['billing']);
    const again = await fixture.script(`cd '${folder}' && conclave config import shop/billing.yaml`);
    expect(again.code).toBe(0);
    expect(again.stdout.toString()).toMatch(/0 documents drafted, 1 unchanged/);
  });

  it('writes nothing after a bad document, unless --keep-going is given', async () => {
    const folder = fixture.folder({
      'cart/a.yaml': 'a: 1\n',
      'cart/b.yaml': 'a: [\n',
      'cart/c.yaml': '',
      'cart/c.json': '',
    });
    const stopped = await fixture.import(folder, '--create');
    expect(stopped.code).toBe(2);
    expect(stopped.text).toMatch(/rejected cart\/b\.yaml: line \d.*same namespace.*nothing was imported/s);
    expect((await fixture.api.apps()).map(({ name }) => name)).not.toContain('cart');
    expect((await fixture.import(folder, '--create', '--keep-going')).code).toBe(2);
    expect(await fixture.names('cart')).toEqual(['a']);
  });

  it('rejects the file of a deleted namespace before it writes anything', async () => {
    await fixture.publish({ env: 'dev', app: 'retired', namespace: 'b' }, 'a=1');
    await fixture.run('config namespace delete retired/b');
    const folder = fixture.folder({
      'retired/a.yaml': 'a: 1',
      'retired/b.yaml': 'a: 1',
      'retired/c.yaml': 'a: 1',
    });
    expect(await fixture.import(folder, '--create')).toEqual({
      code: 2,
      text: expect.stringMatching(
        /rejected retired\/b.yaml: the namespace 'retired\/b' is deleted/,
      ) as string,
    });
    expect(await fixture.names('retired')).toEqual([]);
    expect((await fixture.import(folder, '--create', '--keep-going')).code).toBe(2);
    expect(await fixture.names('retired')).toEqual(['a', 'c']);
  });

  it.each(['store-full', 'no-master-key'])('exits with 1 if a save fails with %s', async (reason) => {
    const failure = JSON.stringify({ code: 'invalid', reason, message: 'the server needs a repair' });
    const failing: typeof fetch = (url, init) =>
      init?.method === 'PUT' ? Promise.resolve(new Response(failure, { status: 400 })) : fetch(url, init);
    const words = ['config', 'import', fixture.folder({ 'unsaved/a.yaml': 'a: 1' }), '--create'];
    expect((await fixture.cli(words, { fetch: failing })).code).toBe(1);
  });

  it('rejects a file for any environment next to one for the chosen environment', async () => {
    const folder = fixture.folder({ 'shop/mail.json': '{}', 'shop/dev/mail.json': '{}' });
    const { code, text } = await fixture.import(folder, '--create');
    expect(code).toBe(2);
    expect(text).toMatch(/rejected shop\/mail\.json: shop\/dev\/mail\.json is the same namespace in dev/);
  });

  it('imports a README that is given alone, in a forced encoding', async () => {
    const file = join(fixture.folder({ 'README.txt': Uint8Array.of(0xc3, 0xab) }), 'README.txt');
    await fixture.import(file, '--app', 'docs', '--create', '--encoding', 'gbk', '--force-encoding');
    const { draft } = await fixture.api.namespace({ env: 'dev', app: 'docs', namespace: 'README' });
    expect(draft?.content).toBe('毛');
  });

  it('follows symbolic links, and imports each file once', async () => {
    const folder = fixture.folder({ '..2026/smtp.yaml': 'a: 1\n' });
    symlinkSync('..2026', join(folder, '..data'));
    symlinkSync('..data/smtp.yaml', join(folder, 'smtp.yaml'));
    symlinkSync('.', join(folder, 'loop'));
    symlinkSync('missing', join(folder, 'broken.yaml'));
    const { text } = await fixture.import(folder, '--app', 'mail', '--create', '--keep-going');
    expect(text).toMatch(/skipped loop\/: .*rejected broken\.yaml: .*broken link/s);
    expect(await fixture.names('mail')).toEqual(['smtp']);
  });

  it('fails when it finds no document, and does not name an app after an arbitrary folder', async () => {
    const { code, text } = await fixture.import(join(fixture.folder({ 'a.yaml': '' }), 'a.yaml'), '--create');
    expect(code).toBe(2);
    expect(text).toMatch(/skipped a\.yaml: .*--app.*no documents were found/s);
  });
});

describe('importing into a namespace with secrets', () => {
  const setSecret = (ref: string, path: string, input: string, format = 'yaml'): Promise<unknown> =>
    fixture.cli(`config set ${ref} --secret ${path} --create --format ${format}`, { input });

  it('stores no earlier value of a repeated secret as a comment', async () => {
    await setSecret('vault/repeated', 'db.password', 'first', 'properties');
    const folder = fixture.folder({
      'vault/repeated.properties': 'db.password=hunter2\na=1\na=2\ndb.password=hunter2\n',
    });
    expect((await fixture.import(folder)).code).toBe(0);
    const draft = await fixture.run('config get vault/repeated --draft');
    expect(draft).not.toContain('hunter2');
    expect(draft).toContain('was removed\na=2\ndb.password=enc:');
    expect((await fixture.import(folder)).text).toContain('1 unchanged');
  });

  it('reports an unchanged secret as the same to a caller of importDocuments', async () => {
    await setSecret('vault/same', 'password', 'kept');
    const document = {
      file: 'f',
      app: 'vault',
      namespace: 'same',
      format: 'yaml',
      content: 'password: kept\n',
    } as const;
    expect(await importDocuments(fixture.api, [document], { env: 'dev' })).toMatchObject([
      { outcome: 'same' },
    ]);
  });

  /** Releases `password`, then drafts a new value for it, a second secret, and an error. */
  async function draftInvalid(namespace: string, error: string): Promise<string> {
    const name = { env: 'dev', app: 'vault', namespace };
    await setSecret(`vault/${namespace}`, 'password', 'old');
    await fixture.run(`config release vault/${namespace}`);
    await setSecret(`vault/${namespace}`, 'password', 'new');
    await setSecret(`vault/${namespace}`, 'token', 'added');
    const { content, revision } = (await fixture.api.namespace(name)).draft!;
    await fixture.api.saveDraft(name, { content: content + error, seen: revision });
    return fixture.folder({ [`vault/${namespace}.yaml`]: 'zip: "01067"\n' });
  }

  it('keeps the unreleased secrets of an invalid draft', async () => {
    expect((await fixture.import(await draftInvalid('invalid', 'zip: 01067\n'))).code).toBe(0);
    expect(await fixture.run('config secret reveal vault/invalid password --draft')).toMatch(/^new\n/);
    expect(await fixture.run('config secret reveal vault/invalid token --draft')).toMatch(/^added\n/);
  });

  it('rejects a file if a syntax error hides unreleased secrets, but still checks it for drift', async () => {
    const folder = await draftInvalid('broken', 'zip: [\n');
    // Later tests release every draft.
    onTestFinished(async () => void (await fixture.run('config discard vault/broken')));
    expect(await fixture.import(folder)).toEqual({
      code: 2,
      text: expect.stringMatching(/syntax error.*unreleased secrets/) as string,
    });
    expect((await fixture.import(folder, '--fail-on-drift')).code).toBe(6);
  });

  it('replaces a draft with a syntax error that has only released secrets', async () => {
    const name = { env: 'dev', app: 'vault', namespace: 'released' };
    await setSecret('vault/released', 'password', 'old');
    await fixture.run('config release vault/released');
    const { content } = (await fixture.api.namespace(name)).current!;
    await fixture.api.saveDraft(name, { content: `${content}zip: [\n`, seen: '0' });
    expect((await fixture.import(fixture.folder({ 'vault/released.yaml': 'a: 1\n' }))).code).toBe(0);
    expect(await fixture.run('config secret reveal vault/released password --draft')).toMatch(/^old\n/);
  });
});

describe('importing an archive', () => {
  it('imports the rest after a bad document', async () => {
    const long = `com.acme.${'settlement.'.repeat(20)}Service:1.0.properties`;
    const archive = fixture.zip({
      'PAY_GROUP/big.yaml': 'x'.repeat(2 ** 21),
      'PAY_GROUP/old.properties': Uint8Array.of(0x61, 0x3d, 0xb6, 0xcb),
      'PAY_GROUP/list.json': '[1]',
      'PAY_GROUP/rules.json.txt': '[1]',
      [`PAY_GROUP/${long}`]: 'a=1\na=2\n',
    });
    const { code, text } = await fixture.import(archive, '--create', '--encoding', 'gbk');
    expect(code).toBe(2);
    expect(text).toMatch(/rejected PAY_GROUP\/big\.yaml: .*limit of 512 KiB.*list\.json: .*add \.txt/s);
    await fixture.releaseAll();
    expect(await read(`PAY_GROUP/${long}`, 'a')).toEqual(['2']);
    expect(await read('PAY_GROUP/old.properties', 'a')).toEqual(['端']);
    expect(await read('PAY_GROUP/rules.json.txt', '')).toEqual(['[1]']);
  });

  it('gives applications the values that they read from Apollo', async () => {
    const declared = ['ops.db', 'ops.log.xml', 'ops.pool.yml'].map(
      (name) =>
        [
          `base+${name}.appnamespace.metadata`,
          JSON.stringify({ name, appId: 'base', isPublic: true }),
        ] as const,
    );
    const documents = Object.entries<Record<string, string>>({
      'web+default+ops.db.properties': { user: 'web' },
      'web+north+ops.db.properties': {},
      'web+south+ops.db.properties': { pool: '2' },
      'web+default+ops.log.xml': { content: '<web/>' },
      'web+north+ops.log.xml': {},
      'web+default+ops.pool.yml': { content: 'max: 9' },
      'base+default+ops.db.properties': { host: 'db', port: '1' },
      'base+north+ops.db.properties': { host: 'db-north' },
      'base+south+ops.db.properties': {},
      'base+default+ops.log.xml': { content: '<base/>' },
      'base+default+ops.pool.yml': { content: 'min: 1' },
    }).map(([name, values]) => [`ann/${name.replace(/\+.*/, '')}/DEV/${name}`, apolloItems(values)] as const);
    expect(
      (await fixture.import(fixture.zip(Object.fromEntries([...declared, ...documents])), '--create')).code,
    ).toBe(0);
    const singleApp = { 'job/DEV/job+default+ops.db.properties': apolloItems({ user: 'job' }) };
    expect((await fixture.import(fixture.zip(singleApp), '--create')).code).toBe(0);
    await fixture.releaseAll();
    const paths = ['host', 'port', 'user'];
    expect(await read('web/ops.db', ...paths)).toEqual(['db', '1', 'web']);
    expect(await read('web/ops.db+north', ...paths)).toEqual(['db-north', '(none)', 'web']);
    expect(await read('web/ops.db+south', ...paths)).toEqual(['db', '1', '(none)']);
    expect(await read('job/ops.db', ...paths)).toEqual(['db', '1', 'job']);
    expect(await read('web/ops.log.xml+north', '')).toEqual(['<web/>']);
    expect(await read('web/ops.pool.yml', 'min', 'max')).toEqual(['(none)', 9]);
  });

  it('names the environments of an archive that need --env', async () => {
    const files = {
      'apollo/uat-app/UAT/uat-app+default+application.properties': '[{"key":"a","value":"1"}]',
    };
    const { text } = await fixture.import(fixture.zip(files), '--create', '--dry-run');
    expect(text).toContain('select each with --env: UAT');
  });

  it('delivers Apollo and Nacos values to a running Nest service', async () => {
    const connection = {
      endpoints: [fixture.member.address],
      isGlobal: true,
      app: 'Orders',
      env: 'dev',
      cache: false,
    } as const;
    const root = { module: OrdersModule, imports: [ConclaveModule.forRoot(connection)] };
    const application = await NestFactory.createApplicationContext(root, {
      logger: false,
      abortOnError: false,
    });
    onTestFinished(() => application.close());
    const { apollo, nacos } = application.get(Orders);
    const values = (): readonly unknown[] => [apollo.value.greeting, nacos.value.size];
    const apolloExport = {
      'ann/Orders/DEV/Orders+default+application.properties': apolloItems({ greeting: '你好' }),
    };
    for (const files of [apolloExport, { 'DEFAULT_GROUP/orders.yml': 'pool:\n  size: 8\n' }])
      expect((await fixture.import(fixture.zip(files), '--create')).code).toBe(0);
    expect(values()).toEqual(['default', 1]);
    expect((await fixture.config('release', 'Orders/application', 'DEFAULT_GROUP/orders.yml')).code).toBe(0);
    await expect.poll(values).toEqual(['你好', 8]);
  });
});

describe('the plan', () => {
  const options = { env: 'dev', create: true };
  const document = { file: 'f', app: 'plan', namespace: 'a', format: 'json', content: '{"a":1}' } as const;

  beforeAll(() => importDocuments(fixture.api, [document], options));

  it.each([
    [{ content: '[1]' }, /add \.txt/],
    [{ format: 'yaml', content: 'db:\n\u00a0\u00a0host: a' }, /'host' has the invisible character U\+00A0/],
    [{ format: 'properties', content: 'a=1\n\ufeffb=2' }, /'b' has the invisible character U\+FEFF/],
    [{ format: 'text' }, /reset its readers/],
    [{ namespace: 'x'.repeat(256) }, /255 bytes/],
    [{ extends: ['plan/missing'] }, /does not exist/],
    [{ app: 'other', extends: ['plan/a'] }, /not public/],
    [{ namespace: 'b', format: 'properties', content: 'a=1', extends: ['plan/a'] }, /cannot extend/],
  ] as const)('rejects %j', async (change, reason) => {
    const { documents, rejected } = await planImport(fixture.api, [{ ...document, ...change }], options);
    expect(documents).toEqual([]);
    expect(rejected[0]?.reason).toMatch(reason);
  });

  it('reports a format change of a draft that was never released', async () => {
    const { documents } = await planImport(fixture.api, [{ ...document, format: 'yaml' }], options);
    expect(documents[0]?.notices).toContain('changes the format from json to yaml');
  });

  it('rejects a document that is too large once it is escaped', async () => {
    const text = { ...document, namespace: 'escaped', format: 'text' } as const;
    const plan = await planImport(fixture.api, [{ ...text, content: '\x01'.repeat(228_000) }], options);
    expect(plan.rejected[0]?.reason).toMatch(/exceeds the limit/);
    await importDocuments(fixture.api, [{ ...text, content: '\x01'.repeat(226_400) }], options);
  });

  it("shortens an app's description to the limit of the config center", async () => {
    const exported = { appDescription: 'x'.repeat(1_001) };
    await importDocuments(fixture.api, [{ ...document, app: 'described', exported }], options);
    expect((await fixture.api.apps()).find(({ name }) => name === 'described')?.description).toHaveLength(
      1_000,
    );
  });

  it('needs --create for a new name', async () => {
    const { rejected } = await planImport(fixture.api, [{ ...document, namespace: 'b' }], { env: 'dev' });
    expect(rejected[0]?.reason).toMatch(/plan\/b does not exist.*--create/);
  });

  it('does not overwrite a draft that changed after planning', async () => {
    const plan = await planImport(fixture.api, [{ ...document, content: '{"a":2}' }], options);
    expect(plan.documents[0]?.notices).toEqual(['replaces an unreleased draft by Ann']);
    await fixture.api.editDraft({ ...document, env: 'dev' }, { set: { a: 3 } });
    expect(await writeImport(fixture.api, plan)).toMatchObject({
      documents: [],
      rejected: [{ code: 'conflict' }],
    });
  });
});
