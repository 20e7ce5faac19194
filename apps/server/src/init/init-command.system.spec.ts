import { createPrivateKey, X509Certificate } from 'node:crypto';
import {
  cpSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Command } from 'commander';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { parse, parseAllDocuments } from 'yaml';
import { CertificateAuthority } from '../certificates/certificate-authority.js';
import { applyConfigFile } from '../restore/config-file-flags.js';
import { isSignedBy } from './certificate-writer.js';
import { runInitCommand } from './init-command.js';
import { parsePem } from './pem.js';

const now = Date.UTC(2030, 0, 1);
let root: string;
beforeEach(() => void (root = mkdtempSync(join(tmpdir(), 'conclave-init-'))));
afterEach(() => rmSync(root, { recursive: true }));

const path = (file: string): string => join(root, 'out', file);
const read = (file: string): string => readFileSync(path(file), 'utf8');
const configOf = (name: string): unknown => parse(read(`members/${name}/conclave.yaml`));

function files(): Record<string, string> {
  const names = readdirSync(root, { recursive: true, encoding: 'utf8' }).map((name) => join(root, name));
  return Object.fromEntries(
    names.filter((name) => statSync(name).isFile()).map((name) => [name, readFileSync(name, 'utf8')]),
  );
}

async function init(line: string, code = 0, dir = path('')): Promise<string> {
  let output = '';
  const stdout = { write: (text: string) => (output += text) };
  const templates = join(import.meta.dirname, '../../../../docker/systemd');
  const environment = {
    templates,
    now: () => now,
    stdout,
    stderr: stdout,
    readPassword: () => Promise.resolve(''),
  };
  const before = files();
  expect(await runInitCommand([...line.split(' '), `--dir=${dir}`], environment), output).toBe(code);
  if (code !== 0) expect(files()).toEqual(before);
  return output;
}

describe('conclave init', () => {
  it('writes private member folders without the keys of the CA and of root', async () => {
    await init('a.example,10.0.0.2 c=[fd00::3]:3379 --data-dir=/data/conclave');
    expect(parse(read('members/c/conclave.yaml'))).toMatchObject({
      'listen-client-urls': 'https://[::]:3379',
      'initial-cluster':
        'a=https://a.example:2380,ip-10-0-0-2=https://10.0.0.2:2380,c=https://[fd00::3]:3380',
    });
    expect(new X509Certificate(read('members/c/tls/peer.crt')).checkIP('fd00::3')).toBeDefined();
    expect(read('members/a/conclave.service')).toMatch(
      /^OOMPolicy=continue$[^]*^ReadWritePaths=\/data\/conclave /m,
    );
    for (const key of ['ca/ca.key', 'root/root.key', 'members/a/tls/peer.key']) {
      expect(Object.values(files()).filter((text) => text === read(key))).toHaveLength(1);
      expect(statSync(path(key)).mode & 0o077).toBe(0);
    }
  });

  it.each([
    'https://a',
    'a.x a.y',
    'a=h b=h:2380',
    '../a=h',
    '0.0.0.0',
    '10.0.0.256',
    'a:65535',
    'a --days=0',
    'a --data-dir=/var',
    'a --helm=x',
    '--helm=X',
    '--days=1 renew',
  ])('rejects %s', async (line) => void (await init(line, 2)));

  it('never overwrites a key', async () => {
    await init('a');
    expect(await init('a', 1)).toContain('already contains a cluster');
    await init('add a', 2);
    rmSync(path('cluster.json'));
    expect(await init('a', 1)).toContain('ca.key already exists');
  });

  it('renews only certificates, including those of added members', async () => {
    await init('a');
    expect(await init('add b')).toMatch(
      /--endpoints '?https:\/\/a:2379'? --cacert .* member add b --learner/,
    );
    const before = files();
    expect(await init('renew --days=730')).toContain('2032-01-01');
    const changed = Object.entries(files()).filter(([name, text]) => before[name] !== text);
    expect(changed).toHaveLength(5);
    for (const [name, text] of changed)
      expect(
        new X509Certificate(text).checkPrivateKey(createPrivateKey(before[name.replace(/crt$/, 'key')]!)),
      ).toBe(true);
  });

  it('replaces the client hosts in a renewal, and keeps them for later members', async () => {
    await init('a --client-hosts=old.example');
    await init('renew --client-hosts=https://lb.example', 2);
    expect(await init('renew --client-hosts=lb.example')).toContain('lb.example (before: old.example)');
    await init('add b');
    await init('renew');
    for (const name of ['a', 'b']) {
      const certificate = new X509Certificate(read(`members/${name}/tls/server.crt`));
      expect(['lb.example', 'old.example'].filter((host) => certificate.checkHost(host))).toEqual([
        'lb.example',
      ]);
    }
  });

  it("warns above Apple's limit for server certificates", async () => {
    for (const line of ['a', 'add b', 'renew']) expect(await init(`${line} --days=825`)).toContain('macOS');
    expect(await init('renew --days=824')).not.toContain('macOS');
  });

  it('says how to prevent an empty cluster where no unit does, and never to overwrite that setting', async () => {
    expect(await init('a --data-dir=data')).toContain('set `initial-cluster-state: existing`');
    expect(await init('add b')).toContain('Copy the initial-cluster line');
  });

  it('writes the same member list to every folder, keeps edits, and names the machines', async () => {
    await init('a --data-dir=data');
    writeFileSync(path('members/a/conclave.yaml'), '# mine\nlog-level: debug\n', { flag: 'a' });
    await init('add b');
    expect(await init('add c')).toMatch(/a\/conclave\.yaml +# to a\n.*b\/conclave\.yaml +# to b\n$/);
    for (const name of ['a', 'b', 'c'])
      expect(configOf(name)).toMatchObject({
        'initial-cluster': 'a=https://a:2380,b=https://b:2380,c=https://c:2380',
        'initial-cluster-state': name === 'a' ? 'new' : 'existing',
      });
    expect(configOf('a')).toMatchObject({ 'initial-founders': 'a' });
    expect(read('members/a/conclave.yaml')).toContain('# mine\nlog-level: debug\n');
  });

  it('removes members without the CA, keeps their keys, and frees their names', async () => {
    await init('a b c');
    const key = read('members/b/tls/peer.key');
    await init('remove b');
    await init('add b');
    for (const lost of ['ca', 'members/c']) rmSync(path(lost), { recursive: true });
    expect(await init('remove b', 1)).toContain('run `conclave init remove c`');
    expect(await init('remove b c')).toMatch(
      /member remove c\n.*member remove b\n[^]*a\/install\.sh +# on a\n$/,
    );
    expect([readdirSync(path('members')), readdirSync(path('removed'))]).toEqual([['a'], ['b', 'b.1']]);
    expect(read('removed/b/tls/peer.key')).toBe(key);
    expect(configOf('a')).toMatchObject({
      'initial-cluster': 'a=https://a:2380',
      'initial-cluster-state': 'existing',
    });
    expect(JSON.parse(read('cluster.json'))).toMatchObject({ members: ['a'] });
    expect(await init('remove a', 2)).toContain('at least one member');
    expect(await init('remove b', 2)).toContain('no member named "b"');
  });

  it('repairs the outdated list and install script of an earlier version', async () => {
    await init('a b');
    const [config, script] = [read('members/a/conclave.yaml'), read('members/a/install.sh')];
    writeFileSync(path('members/a/conclave.yaml'), '[');
    expect(await init('sync', 1)).toContain('not a valid YAML object');
    writeFileSync(path('members/a/conclave.yaml'), config.replace(',b=https://b:2380', ''));
    writeFileSync(path('members/a/install.sh'), 'outdated');
    await init('sync');
    expect(read('members/a/conclave.yaml')).toBe(`${config}initial-founders: a\n`);
    expect(read('members/a/install.sh')).toBe(script);
    expect(configOf('b')).toMatchObject({ 'initial-cluster-state': 'new' });
  });

  it('rejects the CA of another cluster', async () => {
    await init('a');
    await init('a', 0, join(root, 'other'));
    cpSync(join(root, 'other/ca'), path('ca'), { recursive: true });
    expect(await init('renew', 1)).toContain('does not contain the CA');
  });

  it('validates external certificates, and keeps a replaced key', async () => {
    const certs = join(root, 'certs');
    mkdirSync(certs);
    const save = (name: string, text: string): void =>
      writeFileSync(join(certs, name), `\uFEFF${text.replaceAll('\n', '\r\n')}`, 'utf16le');
    const ca = await CertificateAuthority.create('company', { from: new Date(now), days: 9 });
    const request = { commonName: 'a', hosts: ['a'], uses: ['server'] } as const;
    const [first, second] = [await ca.issue(request), await ca.issue(request)];
    save('1', first.cert);
    save('b.pfx', 'binary');
    expect(await init(`b --certs=${certs}`, 1)).toMatch(/no certificate.*ignored b\.pfx/);
    expect(await init(`a --certs=${certs}`, 1)).toContain('no matching private key');
    save('2', first.key);
    expect(await init(`a --certs=${certs}`, 1)).toContain('no chain');
    save('3', ca.certificate);
    await init(`a --certs=${certs}`);
    expect([read('ca.crt'), read('members/a/tls/ca.crt')]).toEqual([ca.certificate, read('ca/ca.crt')]);
    expect(await init('renew --client-hosts=lb', 2)).toContain('cover lb with --certs');
    expect(await init(`renew --client-hosts=lb --certs=${certs}`, 1)).toContain('a and lb');
    save('1', second.cert + second.key);
    await init(`renew --certs=${certs}`);
    expect(['key', 'key.1'].map((end) => read(`members/a/tls/server.${end}`))).toEqual([
      second.key,
      first.key,
    ]);
  });

  it("writes and renews the chart's Secrets", async () => {
    await init('--helm=store --namespace=platform');
    await init('renew');
    expect(await init('remove store-conclave-2', 2)).toContain('lower `replicas`');
    const peer = parseAllDocuments(read('helm/tls-secrets.yaml'))[1]!;
    const certificate = atob(peer.getIn(['data', 'tls.crt']) as string);
    expect(certificate).toBe(read('helm/tls/peer.crt'));
    expect(
      new X509Certificate(certificate).checkHost(
        'store-conclave-3.store-conclave-members.platform.svc.cluster.local',
      ),
    ).toBeDefined();
    expect(parse(read('helm/values.yaml'))).toMatchObject({
      tls: { peerSecret: peer.getIn(['metadata', 'name']) },
    });
  });

  it('writes a config file that completes the flags of a restore', async () => {
    await init('a');
    const command = new Command().option('--config-file <file>').option('--data-dir <directory>');
    applyConfigFile(
      command.parse([`--config-file=${path('members/a/conclave.yaml')}`, '--data-dir=other'], {
        from: 'user',
      }),
    );
    expect(command.opts()).toMatchObject({ name: 'a', dataDir: 'other', initialCluster: 'a=https://a:2380' });
  });
});

describe('a lost folder or CA', () => {
  const trusts = (file: string, certificate: string): boolean =>
    isSignedBy(new X509Certificate(certificate), parsePem(read(file), file).certificates);
  const manifest = (): object => JSON.parse(read('cluster.json')) as object;

  function keepOnly(kept: string): void {
    for (const name of readdirSync(path(''))) if (name !== kept) rmSync(path(name), { recursive: true });
  }

  it.each([
    ['a b', 'members/b/tls'],
    ['--helm=store', 'helm/tls'],
  ])('replaces the CA of `init %s` in steps that trust each other', async (line, tls) => {
    await init(line);
    const [old, key] = [read(`${tls}/peer.crt`), read('ca/ca.key')];
    await init('replace-ca');
    expect([read(`${tls}/peer.crt`), read('ca/ca.key.1')]).toEqual([old, key]);
    expect(await init('retire-ca', 1)).toContain('first run `conclave init renew`');
    await init('renew');
    const trusted = (): boolean[] =>
      [`${tls}/ca.crt`, 'ca.crt'].flatMap((file) => [
        trusts(file, old),
        trusts(file, read(`${tls}/peer.crt`)),
      ]);
    expect(trusted()).toEqual([true, true, true, true]);
    await init('retire-ca');
    expect(trusted()).toEqual([false, true, false, true]);
    if (tls === 'helm/tls')
      expect(read('helm/tls-secrets.yaml')).toContain(`ca.crt: ${btoa(read('ca.crt'))}\n`);
  });

  it("keeps an operator's CA when it retires its own", async () => {
    await init('a');
    const { certificate } = await CertificateAuthority.create('Company CA', { from: new Date(now), days: 9 });
    writeFileSync(path('members/a/tls/ca.crt'), certificate, { flag: 'a' });
    for (const line of ['replace-ca', 'renew', 'retire-ca']) await init(line);
    expect(trusts('members/a/tls/ca.crt', certificate)).toBe(true);
  });

  it("rebuilds the folder from the members' files", async () => {
    await init(
      'a=a.example:443:2380:2381 b=[fd00::3]:3379:3380:3381 --client-hosts=lb,fd00::9 --data-dir=/data/x',
    );
    const state = (): unknown[] => [
      manifest(),
      ...['ca.crt', 'master.keys', 'members/b/conclave.service'].map(read),
    ];
    const before = state();
    await init('rebuild', 1);
    keepOnly('members');
    rmSync(path('members/b/conclave.service'));
    await init('rebuild');
    expect(state()).toEqual(before);
    expect(await init('renew', 1)).toContain('conclave init replace-ca');
    for (const line of ['replace-ca', 'renew', 'add c']) await init(line);
    expect(trusts('members/a/tls/ca.crt', read('root/root.crt'))).toBe(true);
  });

  it('does not rebuild without every member, or with different keyrings', async () => {
    await init('a b');
    keepOnly('members');
    writeFileSync(path('members/b/master.keys'), 'other');
    expect(await init('rebuild', 1)).toContain('different keyrings');
    rmSync(path('members/b'), { recursive: true });
    expect(await init('rebuild', 1)).toContain('members/b does not exist');
  });

  it('rebuilds the folder of a Helm release from its Secrets', async () => {
    await init('--helm=store --namespace=platform --cluster-domain=k8s.example --client-hosts=lb');
    const state = (): string[] =>
      ['helm/tls-secrets.yaml', 'helm/keyring-secret.yaml', 'helm/values.yaml', 'ca.crt'].map(read);
    const before = state();
    const items = parseAllDocuments(`${before[0]}---\n${before[1]}`).map((each) => each.toJS() as object);
    keepOnly('secrets.yaml');
    writeFileSync(path('secrets.yaml'), JSON.stringify({ items: items.slice(0, 2) }));
    expect(await init('rebuild', 1)).toContain('*-keyring');
    writeFileSync(path('secrets.yaml'), JSON.stringify({ items }));
    await init('rebuild');
    expect(state()).toEqual(before);
    expect(manifest()).toMatchObject({ clientHosts: ['lb'], externalCa: false });
  });
});
