import { once } from 'node:events';
import { mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { connect } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type ClientTlsOptions, nodeRuntime } from '@conclave/grpc';
import { afterAll, expect, it, onTestFinished } from 'vitest';
import { optionsFrom } from '../../apps/server/src/options/server-options.js';
import { ConnectFailures } from '../../apps/server/src/peer/connect-failures.js';
import { defaultLimits, openPeerChannel } from '../../apps/server/src/peer/peer-dependencies.js';
import { optionsDisk } from '../../apps/server/src/start/options-disk.js';
import { PeerPorts } from '../../apps/server/src/start/peer-ports.js';
import { type KeyPair, TestAuthority } from '../e2e/grpc-interop/certificates.js';
import { freePorts } from '../members/member-process.js';
import { installPair } from './tls-member.js';

const folder = mkdtempSync(join(tmpdir(), 'conclave-tls-diagnostics-'));
afterAll(() => rmSync(folder, { recursive: true }));
mkdirSync(join(folder, 'other'));
const authority = new TestAuthority(folder);
const valid = authority.issue('member');
const expired = authority.issue('member', { days: -1 });
const serverOnly = authority.issue('member', { uses: 'serverAuth' });
const misnamed = authority.issue('member', { names: 'DNS:other.example' });
const foreign = new TestAuthority(join(folder, 'other')).issue('member');

async function open(pair: KeyPair) {
  const [port] = await freePorts(1);
  const url = `https://127.0.0.1:${port}`;
  const [peerCertFile, peerKeyFile] = installPair(folder, 'own', pair);
  const files = { peerCertFile, peerKeyFile, peerTrustedCaFile: authority.certificatePath };
  const flags = { ...files, listenPeerUrls: url, initialAdvertisePeerUrls: url, peerCertAllowedCn: 'member' };
  const lines: string[] = [];
  const log = (message: string, fields = {}): void => void lines.push(`${message} ${JSON.stringify(fields)}`);
  const logger = { debug: log, info: log, warn: log, error: log };
  const ports = await PeerPorts.open(optionsFrom(flags, optionsDisk).options, logger);
  onTestFinished(() => ports.close());
  return { ports, port, url, lines };
}

/** Connects three times as a member does, and returns that member's log. */
async function connectAsMember(url: string, pair: KeyPair): Promise<string[]> {
  const lines: string[] = [];
  let now = 0;
  const failures = new ConnectFailures('b', { warn: (line) => void lines.push(line) }, { now: () => now });
  const tls = (): ClientTlsOptions => ({ ca: authority.certificate, ...pair });
  const limits = { ...defaultLimits, handshakeTimeoutMs: 60_000 };
  for (; now < 15_000; now += 5_000) {
    const channel = openPeerChannel({ runtime: nodeRuntime, limits, tls, onDefect: () => undefined }, url);
    await channel
      .unary('/conclave.Peer/Probe', new Uint8Array(0))
      .catch((error: unknown) => failures.failed(url, error as Error));
    await channel.close();
  }
  return lines;
}

const unusable = [
  ['expired on', expired],
  ['lacks the extended key usage clientAuth', serverOnly],
  ['is not valid for 127.0.0.1', misnamed],
  ['is not signed by a valid CA', foreign],
] as const;

it.each(unusable)('warns at startup, and still reloads the same files: %s', async (problem, pair) => {
  const { ports, lines } = await open(pair);
  expect(lines).toEqual([expect.stringContaining(problem)]);
  await ports.reloadTls();
});

it.each(unusable)('keeps a usable certificate: %s', async (problem, pair) => {
  const { ports } = await open(valid);
  installPair(folder, 'own', pair);
  await expect(ports.reloadTls()).rejects.toThrow(problem);
  expect(String(ports.clientTls().cert)).toBe(valid.cert);
});

it.each([
  ['CERT_HAS_EXPIRED', expired],
  ['INVALID_PURPOSE', serverOnly],
  ['no allowed name', authority.issue('stranger')],
])('logs a rejected client certificate once on each side, and no TCP probe: %s', async (reason, pair) => {
  const { url, port, lines } = await open(valid);
  const probe = connect(port, '127.0.0.1');
  await once(probe, 'connect');
  expect(await connectAsMember(url, pair)).toEqual([expect.stringContaining('closes TLS connections')]);
  await once(probe.resetAndDestroy(), 'close');
  await connectAsMember(url, pair);
  await expect.poll(() => lines).toEqual([expect.stringMatching(`"127.0.0.1".*${reason}`)]);
});

it('logs a rejected server certificate on each side', async () => {
  const { url, lines } = await open(foreign);
  expect(await connectAsMember(url, valid)).toEqual([expect.stringContaining('TLS handshake with a member')]);
  await expect.poll(() => lines.join()).toMatch(/"127.0.0.1".*may have rejected/);
});
