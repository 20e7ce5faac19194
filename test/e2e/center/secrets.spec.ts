import { randomBytes } from 'node:crypto';
import {
  appendFileSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { CenterClient } from '@conclave/center-api';
import * as sdk from '@conclave/client';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { conclaveProgram, hasProgram, MemberProcess } from '../../members/member-process.js';
import { restoreMember } from '../../members/restore-member.js';
import { runCommand } from '../server/command.js';
import { CenterProcess } from './center-process.js';

const author = { kind: 'person', name: 'Ann' } as const;
const password = 'a-password-for-root';
const user = { name: 'root', password };
const [first, second] = ['first-secret-7f3a9c', 'second-secret-b41e08'];
/** A value that is not encrypted. The scan must find it wherever it looks for secrets. */
const planted = 'planted-cleartext-5d2c';
const dev = { env: 'dev', app: 'shop', namespace: 'billing' };
const prod = { ...dev, env: 'prod' };
const patience = { timeout: 20_000 };

function filesIn(folder: string): readonly string[] {
  const entries = readdirSync(folder, { recursive: true, withFileTypes: true });
  return entries.filter((entry) => entry.isFile()).map((entry) => join(entry.parentPath, entry.name));
}

/** The text as it is, and in hexadecimal and base64 at any alignment. */
function contains(bytes: Buffer, text: string): boolean {
  const base64 = [0, 1, 2].map((skip) => Buffer.from(text.slice(skip)).toString('base64').slice(0, -4));
  return [text, Buffer.from(text).toString('hex'), ...base64].some((form) => bytes.includes(form));
}

function read(client: sdk.ConclaveClient): () => unknown {
  let value: unknown;
  client.config.document$('billing').subscribe((view) => (value = view.values.get('db.password')));
  return () => value;
}

describe('a secret that is encrypted from its first write', () => {
  const folder = mkdtempSync(join(tmpdir(), 'conclave-secrets-'));
  const snapshot = join(folder, 'backup.db');
  const responses: string[] = [];
  const printed: string[] = [];
  const clients: sdk.ConclaveClient[] = [];
  let member: MemberProcess;
  let center: CenterClient;
  let keyring: string;
  let appKey: string;
  let auth: { username: string; password: string };

  const recorded: typeof fetch = async (url, init) => {
    const response = await fetch(url, init);
    if (!(url as string).endsWith('/reveal')) responses.push(await response.clone().text());
    return response;
  };

  async function conclave(command: string, input = '', expectedCode = 0): Promise<string> {
    const environment = {
      CONCLAVE_CENTER_URL: member.url,
      CONCLAVE_ENDPOINTS: member.address,
      CONCLAVE_USER: `root:${password}`,
    };
    const { code, stdout, stderr } = await runCommand(
      process.execPath,
      [conclaveProgram, ...command.split(' ')],
      { input, environment },
    );
    expect(code, stderr).toBe(expectedCode);
    printed.push(stdout.toString() + stderr);
    return expectedCode === 0 ? stdout.toString().trim() : stderr;
  }

  function instance(config: Partial<sdk.ConfigOptions> = {}): sdk.ConclaveClient {
    const client = sdk.createClient({
      endpoints: [member.address],
      auth,
      onWarning: ({ message }) => printed.push(message),
      config: {
        ...{ env: 'prod', app: 'shop', instanceId: `pod-${clients.length}` },
        environment: { CONCLAVE_SECRET_KEY: appKey },
        cache: sdk.fileCache({ directory: join(folder, 'cache') }),
        ...config,
      },
    });
    clients.push(client);
    return client;
  }

  const closeInstances = () => Promise.all(clients.map((client) => client.close()));
  const release = (name: typeof dev) =>
    center.release({ env: name.env, documents: [{ app: name.app, namespace: name.namespace }] });
  const reveal = async () => (await center.secrets.reveal(prod, { path: 'db.password' })).value;

  beforeAll(async () => {
    member = await MemberProcess.create('conclave', {
      flags: ['--log-level=debug', '--restore-grace=1s', '--bcrypt-cost=4'],
    });
    await member.startWithCenter();
    keyring = join(member.dataDirectory, 'center', 'master.keys');
    const anybody = new CenterClient({ url: member.url, author });
    await anybody.createAdministrator({ password });
    await anybody.enableAuthentication();
    center = new CenterClient({ url: member.url, author, user, fetch: recorded });
    for (const name of ['dev', 'prod']) await center.createEnv({ name, isProduction: false });
    await center.createApp({ name: 'shop' });
    await center.createNamespace('shop', { name: 'billing' });
    const { token } = await center.createAppToken({ env: 'prod', app: 'shop', rights: [] });
    const [username = '', secret = ''] = token.split(/:(.*)/s);
    auth = { username, password: secret };
  }, 60_000);

  afterAll(async () => {
    await closeInstances();
    await member.stop();
    await member.remove();
    rmSync(folder, { recursive: true, force: true });
  });

  it('needs no setup on a single member, and survives promotion', async () => {
    await center.editDraft(dev, { set: { note: planted } });
    await conclave('config set shop/billing --secret db.password', `${first}\n`);
    expect(statSync(keyring).mode & 0o777).toBe(0o600);
    await release(dev);
    await conclave('config promote shop/billing --to prod --secrets');
    await release(prod);
    appKey = await conclave('config keys show shop --env prod');
    await expect.poll(read(instance()), patience).toBe(first);
  }, 60_000);

  it('survives the rotation of all three keys and a rollback, without a rejected release', async () => {
    const before = read(clients[0]!);
    const added = `${randomBytes(32).toString('base64')}\n`;
    appendFileSync(keyring, added);
    await conclave('config keyring rewrap');
    writeFileSync(keyring, added);
    appKey = (await center.secrets.rotateAppKey(prod)).value;
    await center.secrets.rotateDataKey(prod);
    await center.secrets.set(prod, [{ path: 'db.password', value: second }]);
    const after = read(instance());
    await release(prod);
    await expect.poll(() => [before(), after()], patience).toEqual([second, second]);
    await center.rollback(prod);
    await expect.poll(() => [before(), after()], patience).toEqual([first, first]);
    expect(printed.join()).not.toContain('cannot be decrypted');
    await clients[0]!.close();
    await center.secrets.retireAppKeys(prod, { force: true });
    expect(await reveal()).toBe(first);
  }, 60_000);

  it('needs an override while an instance lacks the app key', async () => {
    read(instance({ environment: {}, cache: false }));
    await expect.poll(() => center.instances('prod'), patience).toHaveLength(2);
    await center.secrets.rotateDataKey(prod);
    await center.secrets.set(prod, [{ path: 'db.password', value: second }]);
    expect(await conclave('config release shop/billing --env prod', '', 5)).toContain('--allow-missing-keys');
    await conclave('config release shop/billing --env prod --allow-missing-keys keyless');
    const value = read(clients[1]);
    await expect.poll(value, patience).toBe(second);
    await center.rollback(prod);
    await expect.poll(value, patience).toBe(first);
  });

  it('stays encrypted when a command forgets --secret, and when an imported file omits it', async () => {
    await conclave(`config set shop/billing db.password=${second}`);
    expect(printed.at(-1)).toContain('db.password is a secret, so its value was encrypted');
    const file = join(folder, 'billing.yaml');
    writeFileSync(file, `note: ${planted}\nimported: true\n`);
    await conclave(`config import ${file} --app shop`);
    expect(printed.at(-1)).toContain('keeps the secrets that the file omits: db.password');
    expect((await center.secrets.reveal(dev, { path: 'db.password', from: 'draft' })).value).toBe(second);
    await conclave('config set shop/billing db.password=public --cleartext');
    expect((await center.namespace(dev)).draft?.content).toContain('password: public');
    expect(await conclave('config keys add shop', `${appKey}\n`)).toContain(appKey.split(':')[0]);
  }, 60_000);

  it('is absent from files, logs and responses', async () => {
    await center.secrets.set(dev, [{ path: 'db.password', value: second }]);
    const badPath = center.secrets.set(dev, [{ path: 'a.'.repeat(2_000), value: second }]);
    await expect(badPath).rejects.toMatchObject({ code: 'invalid' });
    await expect
      .poll(async () => JSON.stringify(await center.search({ text: planted })), patience)
      .toContain(planted);
    const { paths } = (await (
      await fetch(`${member.url}/api/docs/openapi.json`, { headers: basic })
    ).json()) as { paths: Record<string, { get?: unknown }> };
    const routes = Object.keys(paths).filter((path) => paths[path]?.get !== undefined);
    expect(routes.length).toBeGreaterThan(20);
    for (const name of [dev, prod]) {
      const values: Record<string, string> = { ...name, release: '1' };
      for (const route of routes) {
        const url = member.url + route.replace(/\{(\w+)\}/g, (_, part: string) => values[part] ?? 'x');
        for (const query of ['', `?env=${name.env}`, '?text=password'])
          await recorded(url + query, { headers: basic });
      }
      await conclave(`config export ${join(folder, 'export', name.env)} --env ${name.env}`);
    }
    await conclave(`snapshot save ${snapshot}`);
    await closeInstances();
    const data = filesIn(member.dataDirectory);
    const places = {
      wal: data.filter((file) => file.includes('/wal/')),
      index: data.filter((file) => file.includes('index.sqlite')),
      data,
      snapshot: [snapshot],
      cache: filesIn(join(folder, 'cache')),
      exports: filesIn(join(folder, 'export')),
    };
    const contents = Object.entries(places).map(
      ([name, files]) => [name, Buffer.concat(files.map((file) => readFileSync(file)))] as const,
    );
    const all = [
      ...contents,
      ['responses', Buffer.from(responses.join())] as const,
      ['logs', Buffer.from(member.output + printed.join())] as const,
    ];
    expect(all.filter(([, bytes]) => !contains(bytes, planted)).map(([name]) => name)).toEqual([]);
    expect(
      all.filter(([, bytes]) => contains(bytes, first) || contains(bytes, second)).map(([name]) => name),
    ).toEqual([]);
    const keys = [readFileSync(keyring, 'utf8').trim(), appKey.split(':')[1]!];
    const forms = keys.flatMap((key) => [Buffer.from(key), Buffer.from(key, 'base64')]);
    const withKeys = contents.filter(
      ([name, bytes]) => name !== 'data' && forms.some((form) => bytes.includes(form)),
    );
    expect(withKeys.map(([name]) => name)).toEqual([]);
  }, 120_000);

  it('cannot be imported at another location', async () => {
    const files = filesIn(join(folder, 'export', 'dev')).filter((file) => file.endsWith('billing.yaml'));
    const { draft } = await center.namespace(prod);
    const save = { content: readFileSync(files[0]!, 'utf8'), seen: draft?.revision ?? '0' };
    await expect(center.saveDraft(prod, save)).rejects.toThrow(
      'was encrypted for another path, namespace, environment',
    );
  });

  it('survives an offline start, and a restore with the keyring', async () => {
    const [masterKey = ''] = (await center.secrets.keyring()).needed;
    const saved = readFileSync(keyring);
    await member.stop();
    await expect.poll(read(instance({ start: { timeout: '200ms' } })), patience).toBe(first);
    expect(await conclave(`snapshot status ${snapshot}`)).toContain(
      `Master keys ${masterKey} (not in the snapshot`,
    );
    rmSync(member.dataDirectory, { recursive: true });
    await restoreMember(member, snapshot);
    await member.start();
    await expect.poll(read(instance({ cache: false })), patience).toBe(first);
    await expect
      .poll(() => reveal().catch(String), patience)
      .toContain(`copy the file with the master key ${masterKey}`);
    writeFileSync(keyring, saved);
    expect(await conclave('config secret reveal shop/billing db.password --env prod')).toBe(first);
  }, 120_000);
});

const basic = { authorization: `Basic ${btoa(`root:${password}`)}` };

it.runIf(hasProgram('etcd'))(
  'a standalone center on etcd encrypts with its keyring file',
  async () => {
    const etcd = await MemberProcess.create('etcd');
    await etcd.start();
    const keyring = join(etcd.directory, 'master.keys');
    const standalone = await CenterProcess.start(etcd.address, ['--keyring', keyring]);
    onTestFinished(async () => {
      await standalone.end();
      await etcd.stop();
      await etcd.remove();
    });
    const center = new CenterClient({ url: standalone.url, author });
    await center.createEnv({ name: 'prod', isProduction: false });
    await center.createApp({ name: 'shop' });
    await center.createNamespace('shop', { name: 'billing' });
    const set = () => center.secrets.set(prod, [{ path: 'db.password', value: first }]);
    await expect(set()).rejects.toMatchObject({ reason: 'no-master-key' });
    writeFileSync(keyring, randomBytes(32).toString('base64'));
    await set();
    await center.release({ env: 'prod', documents: [{ app: 'shop', namespace: 'billing' }] });
    const { value: appKey } = await center.secrets.revealAppKey(prod);
    const client = sdk.createClient({
      endpoints: [etcd.address],
      config: { env: 'prod', app: 'shop', appKey, cache: false },
    });
    try {
      await expect.poll(read(client), patience).toBe(first);
    } finally {
      await client.close();
    }
  },
  60_000,
);
