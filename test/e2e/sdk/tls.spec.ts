import { mkdirSync, mkdtempSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { type AddressInfo, createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import {
  type ClientOptions,
  type ClientWarning,
  type ConclaveClient,
  type ConnectionState,
  createClient,
} from '@conclave/client';
import { firstValueFrom, filter } from 'rxjs';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { runCli } from '../../behavior/run-cli.js';
import { adapted } from '../../docs/markdown.js';
import { useSamples } from '../../docs/samples.js';
import { freePorts, type MemberKind, MemberProcess } from '../../members/member-process.js';
import { Relay } from '../../members/relay.js';
import { quickTargets } from '../../members/targets.js';
import { type KeyPair, TestAuthority } from '../grpc-interop/certificates.js';
import { loadSample } from './page-files.js';

const samples = await useSamples('sdk-tls');

const folder = mkdtempSync(join(tmpdir(), 'conclave-sdk-tls-'));
let trusted: TestAuthority;
let other: TestAuthority;
let client: KeyPair;

beforeAll(() => {
  for (const name of ['trusted', 'other']) mkdirSync(join(folder, name));
  trusted = new TestAuthority(join(folder, 'trusted'));
  other = new TestAuthority(join(folder, 'other'));
  client = trusted.issue('client');
});
afterAll(() => rmSync(folder, { recursive: true }));

/** A member with TLS for clients. `install` writes its certificate files. */
class TlsMember {
  private constructor(
    private readonly member: MemberProcess,
    readonly port: number,
  ) {}

  static async start(kind: MemberKind, pair: KeyPair, flags: readonly string[] = []): Promise<TlsMember> {
    const [clientPort = 0, peerPort = 0] = await freePorts(2);
    const url = `https://127.0.0.1:${clientPort}`;
    const [certFile, keyFile] = [join(folder, `${clientPort}.pem`), join(folder, `${clientPort}.key`)];
    const initialCluster = `test=http://127.0.0.1:${peerPort}`;
    const member = await MemberProcess.create(kind, {
      place: { name: 'test', initialCluster, state: 'new', clientPort, peerPort },
      clientScheme: 'https',
      flags: [`--cert-file=${certFile}`, `--key-file=${keyFile}`, ...flags],
    });
    onTestFinished(() => member.remove());
    const started = new TlsMember(member, clientPort);
    started.install(pair);
    await member.start();
    expect(member.url).toBe(url);
    return started;
  }

  get url(): string {
    return `https://127.0.0.1:${this.port}`;
  }

  install(pair: KeyPair): void {
    writeFileSync(join(folder, `${this.port}.pem`), pair.cert);
    writeFileSync(join(folder, `${this.port}.key`), pair.key);
  }

  async restartWith(pair: KeyPair): Promise<void> {
    await this.member.stop('SIGKILL');
    this.install(pair);
    await this.member.start();
  }
}

const warnings: ClientWarning[] = [];

function connect(options: Partial<ClientOptions> & Pick<ClientOptions, 'endpoints'>): ConclaveClient {
  warnings.length = 0;
  const connected = createClient({ onWarning: (warning) => warnings.push(warning), ...options });
  onTestFinished(() => connected.close({ drain: '1s' }));
  return connected;
}

async function failureOf(
  options: Partial<ClientOptions> & Pick<ClientOptions, 'endpoints'>,
): Promise<unknown> {
  const failing = connect({ requestTimeout: '1500ms', ...options });
  return failing.kv.get('k').then(
    () => 'no failure',
    (error: unknown) => error,
  );
}

describe.each(quickTargets)('TLS with %s', (kind) => {
  it('names what is wrong with a certificate, and the remedy', async () => {
    const tls = { ca: trusted.certificate };
    const unknown = await TlsMember.start(kind, other.issue('server'));
    expect(await failureOf({ endpoints: [unknown.url], tls })).toMatchObject({
      name: 'TlsError',
      code: 'tls',
      problem: 'unknown-authority',
      endpoint: unknown.url,
      message: expect.stringContaining('tls.caFile') as string,
    });
    expect(warnings).toMatchObject([{ code: 'tls-failed' }]);

    const expired = await TlsMember.start(kind, trusted.issue('expired', { days: -1 }));
    const failure = await failureOf({ endpoints: [expired.url], tls });
    expect(failure).toMatchObject({
      problem: 'expired',
      message: expect.stringContaining('renew') as string,
    });

    const elsewhere = await TlsMember.start(kind, trusted.issue('elsewhere', { names: 'DNS:store.example' }));
    expect(await failureOf({ endpoints: [elsewhere.url], tls })).toMatchObject({
      problem: 'wrong-host',
      message: expect.stringContaining('serverName') as string,
    });
    const named = { ...tls, serverName: 'store.example' };
    await connect({ endpoints: [elsewhere.url], tls: named }).kv.put('k', '1');
  });

  it('shows its certificate to members that ask for one, and names the remedy when it has none', async () => {
    const flags = ['--client-cert-auth', `--trusted-ca-file=${trusted.certificatePath}`];
    const member = await TlsMember.start(kind, trusted.issue('server'), flags);
    const ca = trusted.certificate;
    await connect({ endpoints: [member.url], tls: { ca, ...client } }).kv.put('k', '1');
    const wanted = { problem: 'client-certificate', message: expect.stringContaining('keyFile') as string };
    expect(await failureOf({ endpoints: [member.url], tls: { ca } })).toMatchObject(wanted);
    // Go's servers refuse a certificate during the handshake. Node's servers close the connection after it.
    const stranger = await failureOf({ endpoints: [member.url], tls: { ca, ...other.issue('stranger') } });
    expect(stranger).toMatchObject(kind === 'etcd' ? wanted : { code: 'timeout' });
  });

  it('is used with and without https://, and keeps the last valid files until they are replaced', async () => {
    const member = await TlsMember.start(kind, trusted.issue('server'));
    const tls = { ca: trusted.certificate };
    await connect({ endpoints: [member.url], tls }).kv.put('plain', '1');
    await connect({ endpoints: [`localhost:${member.port}`], tls }).kv.put('plain', '2');
    const got = await connect({ endpoints: [member.url], tls }).kv.get('plain');
    expect(got?.text).toBe('2');
    expect(warnings).toEqual([]);

    const caFile = join(folder, 'ca-in-use.pem');
    const replace = (content: string): void => {
      writeFileSync(`${caFile}.new`, content);
      renameSync(`${caFile}.new`, caFile);
    };
    replace(trusted.certificate);
    const files = { caFile, reloadEvery: '1h' } as const;
    const connected = connect({ endpoints: [member.url], tls: files, requestTimeout: '30s' });
    await connected.kv.put('k', '1');
    replace('not a certificate');
    await member.restartWith(trusted.issue('server'));
    await connected.kv.put('k', '2');
    const failing = firstValueFrom(
      connected.connection$.pipe(
        filter(
          (state): state is Extract<ConnectionState, { kind: 'suspended' }> => state.kind === 'suspended',
        ),
      ),
    );
    await member.restartWith(other.issue('server'));
    await failing;
    replace(other.certificate);
    await connected.kv.put('k', '3');
    expect((await connected.kv.get('k'))?.text).toBe('3');
  });
});

describe('TLS', () => {
  it('works with a password file and discovery, as docs/guides/sdk.md shows', async () => {
    const flags = ['--client-cert-auth', `--trusted-ca-file=${trusted.certificatePath}`, '--bcrypt-cost=4'];
    const member = await TlsMember.start('conclave', trusted.issue('server'), flags);
    // The certificate's name is no user, so only the password grants access.
    const files = {
      'ca.pem': trusted.certificate,
      'me.pem': client.cert,
      'me.key': client.key,
      password: 'one\n',
    };
    const own = mkdtempSync(join(folder, 'sample-'));
    for (const [name, content] of Object.entries(files)) writeFileSync(join(own, name), content);
    const connection = `--endpoints ${member.url} --cacert ${own}/ca.pem --cert ${own}/me.pem --key ${own}/me.key`;
    for (const command of [
      'user add root:secret',
      'user grant-role root root',
      'user add billing:one',
      'user grant-role billing root',
      'auth enable',
    ]) {
      const { code, stderr } = await runCli(`${command} ${connection}`.split(' '));
      expect(code, stderr).toBe(0);
    }
    const relays = [await Relay.to(member.port), await Relay.to(member.port)];
    for (const relay of relays) onTestFinished(() => relay.close());

    const sample = adapted(samples.take('caFile').code, {
      'store-1.example:2379': relays[0].address,
      'store-2.example:2379': relays[1].address,
      '/run/secrets/store': join(own, 'password'),
      '/etc/store': own,
    });
    const { client: shown } = await loadSample<{ client: ConclaveClient }>(`${sample}\nexport { client };`, {
      createClient,
      readFile,
    });
    onTestFinished(() => shown.close({ drain: '1s' }));
    await shown.kv.put('k', '1');
    await expect.poll(() => firstValueFrom(shown.cluster.endpoints$)).toContain(member.url);
    for (const relay of relays) relay.cut();
    expect((await shown.kv.get('k'))?.text).toBe('1');
  });

  it('says that none is spoken there', async () => {
    const server = createServer((socket) => {
      socket.on('error', () => undefined);
      socket.once('data', () => socket.end('HTTP/1.1 400 Bad Request\r\n\r\n'));
    });
    await new Promise<void>((listening) => server.listen(0, '127.0.0.1', listening));
    onTestFinished(async () => void (await new Promise((closed) => server.close(closed))));
    const { port } = server.address() as AddressInfo;
    const failure = await failureOf({ endpoints: [`https://127.0.0.1:${port}`] });
    expect(failure).toMatchObject({ code: 'tls', problem: 'not-tls' });
  });

  it.each(quickTargets)('gives %s up in time when it does not speak it', async (kind) => {
    const member = await MemberProcess.create(kind);
    onTestFinished(() => member.remove());
    await member.start();
    // The URL leads to the member itself. A proxy in front of it would answer in clear, which is the error
    // that the test above covers.
    const endpoint = member.ownUrl.replace('http:', 'https:');
    expect(await failureOf({ endpoints: [endpoint] })).toMatchObject({
      code: 'timeout',
      // The server may abort the handshake, reset the connection or ignore it, so only the general message is
      // checked.
      message: expect.stringContaining('no member could be reached in time') as string,
    });
  });
});
