import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { afterAll, expect, it } from 'vitest';
import { silentLogger } from '../engine/wal/wal-fixture.js';
import { readOptions } from '../options/server-options.js';
import { selfSigned } from './certificate-authority.js';
import { ensureOwnCertificate } from './own-certificate.js';

const folder = mkdtempSync(join(tmpdir(), 'conclave-own-certificate-'));
afterAll(() => rmSync(folder, { recursive: true }));

const disk = { readText: () => undefined, holdsMember: () => false };
const urls = ['listen', 'advertise'].map((kind) => `--${kind}-client-urls=https://localhost:2379`);
const { options } = readOptions({ argv: ['--auto-tls', ...urls, `--data-dir=${folder}`], env: {}, disk });

it('a member keeps its certificate under another host name, and replaces one that expires soon', async () => {
  const { certFile, keyFile } = options.tls!;
  mkdirSync(dirname(certFile), { recursive: true });
  const store = async (days: number): Promise<string> => {
    const hosts = ['localhost', '127.0.0.1', '::1', 'former-name'];
    const request = { commonName: 'localhost', hosts, uses: ['server'] } as const;
    const { cert, key } = await selfSigned(request, { from: new Date(), days });
    writeFileSync(certFile, cert);
    writeFileSync(keyFile, key);
    await ensureOwnCertificate(options, silentLogger);
    return cert;
  };
  expect(await store(365)).toBe(readFileSync(certFile, 'utf8'));
  expect(await store(20)).not.toBe(readFileSync(certFile, 'utf8'));
});
