import { copyFileSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type ConnectionOptions, getCiphers, type TLSSocket } from 'node:tls';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { type Server } from '../../apps/server/src/start/server.js';
import { type KeyPair, TestAuthority } from '../e2e/grpc-interop/certificates.js';
import { freePorts } from '../members/member-process.js';
import { callOverTls, isServedOverTls } from './tls-caller.js';
import { installPair, startMember } from './tls-member.js';

const portNames = ['client', 'http', 'metrics', 'peer'] as const;
type PortName = (typeof portNames)[number];

const folder = mkdtempSync(join(tmpdir(), 'conclave-tls-ports-'));
const names = 'DNS:friend.example';
let authority: TestAuthority;
/** What clients show: their certificates by what is wrong with them. */
let pairs: Readonly<Record<string, KeyPair | undefined>>;
let valid: KeyPair;
let member: Server;
let urls: Readonly<Record<PortName, string>>;
const lists = join(folder, 'lists.pem');

beforeAll(async () => {
  for (const name of ['trusted', 'other']) mkdirSync(join(folder, name));
  authority = new TestAuthority(join(folder, 'trusted'));
  const [certFile, keyFile] = installPair(folder, 'member', authority.issue('member'));
  const rsa = authority.issue('rsa', { isRsa: true });
  const [peerCertFile, peerKeyFile] = installPair(folder, 'peer', rsa);
  valid = authority.issue('valid', { names });
  pairs = {
    valid,
    revoked: authority.issue('taken back', { names }),
    expired: authority.issue('expired', { names, days: -1 }),
    'for another host': authority.issue('stranger', { names: 'DNS:stranger.example' }),
    'for servers only': authority.issue('server', { names, uses: 'serverAuth' }),
    'of another authority': new TestAuthority(join(folder, 'other')).issue('valid', { names }),
    none: undefined,
  };
  copyFileSync(authority.revoke('taken back'), lists);
  const [client, http, metrics, peer] = (await freePorts(4)).map((port) => `https://127.0.0.1:${port}`) as [
    string,
    string,
    string,
    string,
  ];
  urls = { client, http, metrics, peer };
  const ca = authority.certificatePath;
  member = await startMember({
    ...{ listenClientUrls: client, advertiseClientUrls: client, listenClientHttpUrls: http },
    ...{ listenMetricsUrls: metrics, listenPeerUrls: peer, initialAdvertisePeerUrls: peer },
    ...{ certFile, keyFile, trustedCaFile: ca, clientCrlFile: lists },
    ...{ peerCertFile, peerKeyFile, peerTrustedCaFile: ca, peerCrlFile: lists },
    ...{ clientCertAllowedHostname: 'friend.example', peerCertAllowedHostname: 'friend.example' },
  });
  await member.ready;
});

afterAll(async () => {
  await member?.stop();
  rmSync(folder, { recursive: true });
});

describe.each(portNames)('the port for %s', (port) => {
  const shown = (pair?: KeyPair): ConnectionOptions => ({ ca: authority.certificate, ...pair });

  it('serves nobody whose certificate is not valid, allowed and of a trusted authority', async () => {
    const served: Record<string, boolean> = {};
    for (const [name, pair] of Object.entries(pairs))
      served[name] = await isServedOverTls(urls[port], shown(pair));
    expect(served).toEqual({
      valid: true,
      revoked: false,
      expired: false,
      'for another host': false,
      'for servers only': false,
      'of another authority': false,
      none: false,
    });
  });

  it('speaks TLS 1.2 and 1.3, with forward secrecy and authenticated encryption only', async () => {
    const isTaken = (options: ConnectionOptions): Promise<boolean> =>
      isServedOverTls(urls[port], { ...shown(valid), ...options });
    const versions = ['TLSv1', 'TLSv1.1', 'TLSv1.2', 'TLSv1.3'] as const;
    const ciphers = 'DEFAULT@SECLEVEL=0';
    const taken = [];
    for (const version of versions)
      taken.push(await isTaken({ minVersion: version, maxVersion: version, ciphers }));
    expect(taken).toEqual([false, false, true, true]);
    const suites = getCiphers().map((name) => name.toUpperCase());
    const takenSuites = [];
    for (const name of suites.filter((suite) => !suite.startsWith('TLS_')))
      if (await isTaken({ maxVersion: 'TLSv1.2', ciphers: `${name}@SECLEVEL=0` })) takenSuites.push(name);
    expect(takenSuites.length).toBeGreaterThanOrEqual(3);
    const isStrong = /^ECDHE-(RSA|ECDSA)-(AES(128|256)-GCM-SHA(256|384)|CHACHA20-POLY1305)$/;
    expect(takenSuites.filter((name) => !isStrong.test(name))).toEqual([]);
  });

  it('resumes no session, because that would hide certificates between the client and the root', async () => {
    const options = { ...shown(valid), maxVersion: 'TLSv1.2' } as const;
    const first = await callOverTls(urls[port], options);
    const session = first?.getSession();
    first?.destroy();
    const second = await callOverTls(urls[port], { ...options, session });
    expect(second?.isSessionReused()).toBe(false);
    second?.destroy();
  });
});

it('whoever is revoked is cut off from every port at once, and nobody else', async () => {
  const call = async (pair: KeyPair): Promise<TLSSocket[]> => {
    const calls = portNames.map((port) => callOverTls(urls[port], { ca: authority.certificate, ...pair }));
    return (await Promise.all(calls)).filter((socket) => socket !== undefined);
  };
  const former = authority.issue('former', { names });
  const leaving = await call(former);
  const staying = await call(valid);
  expect([leaving.length, staying.length]).toEqual([portNames.length, portNames.length]);
  const gone = leaving.map((socket) => new Promise((resolve) => socket.once('close', resolve)));
  copyFileSync(authority.revoke('former'), lists);
  await member.reloadTls();
  await Promise.all(gone);
  expect(staying.filter((socket) => socket.destroyed)).toEqual([]);
  expect(await call(former)).toEqual([]);
  for (const socket of staying) socket.destroy();
});

it('a mistake in the files for clients keeps no revoked member in, and is told', async () => {
  const former = authority.issue('lost', { names });
  const calls = [urls.peer, urls.client].map((url) =>
    callOverTls(url, { ca: authority.certificate, ...former }),
  );
  const [peer, client] = (await Promise.all(calls)) as [TLSSocket, TLSSocket];
  const gone = new Promise((resolve) => peer.once('close', resolve));
  copyFileSync(authority.revoke('lost'), lists);
  const certificate = join(folder, 'member-in-use.pem');
  const good = authority.issued('member').cert;
  writeFileSync(certificate, 'damaged');
  await expect(member.reloadTls()).rejects.toThrow(/member-in-use\.pem contains no certificate in PEM/);
  await gone;
  expect(client.destroyed).toBe(false);
  writeFileSync(certificate, good);
  const goneToo = new Promise((resolve) => client.once('close', resolve));
  await member.reloadTls();
  await goneToo;
});
