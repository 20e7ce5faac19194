import { X509Certificate } from 'node:crypto';
import { mkdirSync, mkdtempSync, renameSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, it, onTestFinished } from 'vitest';
import { optionsFrom } from '../../apps/server/src/options/server-options.js';
import { optionsDisk } from '../../apps/server/src/start/options-disk.js';
import { TlsContext } from '../../apps/server/src/start/tls-context.js';
import { type KeyPair, TestAuthority } from '../e2e/grpc-interop/certificates.js';
import { parseExposition } from '../e2e/server/exposition.js';
import { freePorts, MemberProcess } from '../members/member-process.js';
import { callOverTls } from './tls-caller.js';
import { installPair } from './tls-member.js';

const folder = mkdtempSync(join(tmpdir(), 'conclave-renewal-'));
afterAll(() => rmSync(folder, { recursive: true }));
const authority = new TestAuthority(folder);
const [old, renewed] = [authority.issue('old', { days: 1 }), authority.issue('renewed', { days: 30 })];
const patience = { timeout: 60_000, interval: 200 };
const expiryOf = (cert: string): number => Date.parse(new X509Certificate(cert).validTo) / 1_000;

/** Writes a secret as the kubelet does: the files are symlinks through `..data`, and only that link is replaced. */
function mountSecret(version: string, { cert, key }: KeyPair): void {
  const secret = join(folder, 'secret');
  const isFirst = mkdirSync(join(secret, version), { recursive: true }) === secret;
  for (const [name, content] of Object.entries({ 'tls.crt': cert, 'tls.key': key })) {
    writeFileSync(join(secret, version, name), content);
    if (isFirst) symlinkSync(`..data/${name}`, join(secret, name));
  }
  symlinkSync(version, join(secret, '..data_tmp'));
  renameSync(join(secret, '..data_tmp'), join(secret, '..data'));
}

it('a member loads replaced certificates without a signal, and reports the expiry of those in use', async () => {
  const [certFile, keyFile] = installPair(folder, 'client-port', old);
  mountSecret('..1', old);
  const metricsUrl = `http://127.0.0.1:${(await freePorts(1))[0]}`;
  const member = await MemberProcess.create('conclave', {
    clientScheme: 'https',
    peerScheme: 'https',
    flags: [
      ...[`--cert-file=${certFile}`, `--key-file=${keyFile}`, `--listen-metrics-urls=${metricsUrl}`],
      ...[`--peer-cert-file=${folder}/secret/tls.crt`, `--peer-key-file=${folder}/secret/tls.key`],
      `--peer-trusted-ca-file=${authority.certificatePath}`,
    ],
  });
  onTestFinished(() => member.remove());
  await member.start();
  const caller = { ca: authority.certificate, ...renewed };
  const nameAt = async (url: string): Promise<unknown> => {
    const socket = await callOverTls(url, caller);
    const name = socket?.getPeerCertificate().subject.CN;
    socket?.destroy();
    return name;
  };
  const expectExpiries = async (client: KeyPair, peer: KeyPair): Promise<void> => {
    const metrics = parseExposition(await (await fetch(`${metricsUrl}/metrics`)).text());
    const { samples = [] } = metrics.get('conclave_certificate_expiry_timestamp_seconds') ?? {};
    expect(
      Object.fromEntries(samples.map(({ labels, value }) => [/"(.*)"/.exec(labels)?.[1], value])),
    ).toEqual({
      'cert-file': expiryOf(client.cert),
      'peer-cert-file': expiryOf(peer.cert),
      'peer-trusted-ca-file': expiryOf(authority.certificate),
    });
  };
  await expectExpiries(old, old);

  writeFileSync(certFile, renewed.cert);
  mountSecret('..2', renewed);
  await expect.poll(() => nameAt(member.peerUrl), patience).toBe('renewed');
  await expect
    .poll(() => member.output, patience)
    .toMatch(/client-port-in-use\.key.*previous ones stay in use/);
  expect(await nameAt(member.url)).toBe('old');
  await expectExpiries(old, renewed);

  const open = await callOverTls(member.url, caller);
  writeFileSync(keyFile, renewed.key);
  await expect.poll(() => nameAt(member.url), patience).toBe('renewed');
  await expectExpiries(renewed, renewed);
  expect(open?.destroyed).toBe(false);
  open?.destroy();
});

it('outgoing peer connections keep the previous files until all new ones are complete', async () => {
  const [peerCertFile, peerKeyFile] = installPair(folder, 'incoming', old);
  const [peerClientCertFile, peerClientKeyFile] = installPair(folder, 'outgoing', old);
  const peerTrustedCaFile = join(folder, 'bundle.pem');
  const ca = authority.certificate;
  writeFileSync(peerTrustedCaFile, ca);
  const files = { peerCertFile, peerKeyFile, peerClientCertFile, peerClientKeyFile, peerTrustedCaFile };
  const urls = {
    listenPeerUrls: 'https://127.0.0.1:2380',
    initialAdvertisePeerUrls: 'https://127.0.0.1:2380',
  };
  const { options } = optionsFrom({ dataDir: 'memory', ...files, ...urls }, optionsDisk);
  const nothing = (): void => undefined;
  const tls = await TlsContext.forPeers(options, {
    debug: nothing,
    info: nothing,
    warn: nothing,
    error: nothing,
  });
  tls.close();
  const steps = [
    [peerClientCertFile, authority.issue('another key type', { isRsa: true }).cert],
    [peerClientCertFile, renewed.cert + ca.slice(0, 200)],
    [peerClientKeyFile, renewed.key],
    [peerTrustedCaFile, ca + ca.slice(0, 200)],
    [peerClientCertFile, renewed.cert + ca],
  ] as const;
  for (const [path, content] of steps) {
    writeFileSync(path, content);
    await expect(tls.reload()).rejects.toThrow(/outgoing-in-use\.pem|bundle\.pem/);
    expect(String(tls.connect().cert)).toBe(old.cert);
  }
  writeFileSync(peerTrustedCaFile, ca + ca);
  await tls.reload();
  expect(String(tls.connect().cert)).toBe(renewed.cert + ca);
  // The CA in the chain expires before the certificate itself.
  expect(tls.expiries).toContainEqual({ flag: 'peer-client-cert-file', seconds: expiryOf(ca) });
});
