import 'reflect-metadata';
import { type webcrypto } from 'node:crypto';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { X509CrlGenerator } from '@peculiar/x509';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { type Logger } from '../engine/platform/logger.js';
import { RevocationLists } from './revocation-lists.js';

const folder = mkdtempSync(join(tmpdir(), 'conclave-revoked-'));
const warnings: string[] = [];
const logger: Logger = {
  debug: () => undefined,
  info: () => undefined,
  warn: (message) => warnings.push(message),
  error: () => undefined,
};
let keys: webcrypto.CryptoKeyPair;

beforeAll(async () => {
  const algorithm = { name: 'ECDSA', namedCurve: 'P-256' };
  keys = (await crypto.subtle.generateKey(algorithm, true, ['sign', 'verify'])) as webcrypto.CryptoKeyPair;
});
afterAll(() => rmSync(folder, { recursive: true }));

async function list(issuer: string, serialNumbers: readonly string[], nextUpdate: Date): Promise<Buffer> {
  const crl = await X509CrlGenerator.create({
    issuer: `CN=${issuer}`,
    thisUpdate: new Date('2026-01-01'),
    nextUpdate,
    entries: serialNumbers.map((serialNumber) => ({ serialNumber, revocationDate: new Date('2026-01-01') })),
    signingAlgorithm: { name: 'ECDSA', hash: 'SHA-256' },
    signingKey: keys.privateKey,
  });
  return Buffer.from(crl.rawData);
}

function pemOf(der: Buffer): string {
  return `-----BEGIN X509 CRL-----\n${der.toString('base64')}\n-----END X509 CRL-----\n`;
}

function file(name: string, content: string | Buffer): string {
  writeFileSync(join(folder, name), content);
  return join(folder, name);
}

const later = new Date('2100-01-01');

it('reads all lists of a file in PEM, or one in DER, and knows numbers however they are written', async () => {
  const [one, two] = [await list('one', ['0a', '00ff01'], later), await list('two', ['77'], later)];
  const pem = await RevocationLists.read(file('a.pem', pemOf(one) + pemOf(two)), logger);
  expect(['0A', 'A', 'FF01', '77', '7', 'FF'].map((each) => pem.revokesAny([each]))).toEqual([
    true,
    true,
    true,
    true,
    false,
    false,
  ]);
  const der = await RevocationLists.read(file('a.der', one), logger);
  expect([der.revokesAny(['1', '0A']), der.revokesAny(['77']), der.revokesAny([])]).toEqual([
    true,
    false,
    false,
  ]);
  expect(warnings).toEqual([]);
});

it('goes on with a list that has expired, and says so', async () => {
  const path = file('old.pem', pemOf(await list('one', ['0a'], new Date('2026-02-01'))));
  const lists = await RevocationLists.read(path, logger, new Date('2026-03-01'));
  expect([lists.revokesAny(['0A']), lists.revokesAny(['0B'])]).toEqual([true, false]);
  expect(warnings).toEqual([expect.stringMatching(/has expired/)]);
});

it('names a file that holds no list, or one that is damaged', async () => {
  await expect(RevocationLists.read(file('x', 'x'), logger)).rejects.toThrow(/x contains no revocation list/);
  const half = (await list('one', ['0a'], later)).subarray(0, 60);
  await expect(RevocationLists.read(file('half.pem', pemOf(half)), logger)).rejects.toThrow(
    /half\.pem contains a malformed revocation list/,
  );
});
