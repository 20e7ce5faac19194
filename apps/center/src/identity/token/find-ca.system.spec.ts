import { execFileSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { findCa } from './find-ca.js';

const folder = mkdtempSync(join(tmpdir(), 'conclave-find-ca-'));
const pem = (name: string): string => readFileSync(join(folder, name), 'utf8');

function issue(name: string, subject: string, issuer?: string): void {
  const key = [
    '-newkey',
    'ec',
    '-pkeyopt',
    'ec_paramgen_curve:prime256v1',
    '-nodes',
    '-keyout',
    `${name}.key`,
  ];
  const signer = issuer === undefined ? [] : ['-CA', issuer, '-CAkey', `${issuer}.key`];
  const args = ['req', '-x509', ...key, ...signer, '-subj', `/CN=${subject}`, '-out', name];
  execFileSync('openssl', args, { cwd: folder, stdio: 'ignore' });
}

function find(certFile: string, caFiles: readonly string[], publicRoots?: readonly string[]) {
  const files = { certFile: join(folder, certFile), caFiles: caFiles.map((name) => join(folder, name)) };
  return findCa(files, publicRoots);
}

beforeAll(() => {
  issue('root', 'root');
  issue('namesake', 'root');
  issue('intermediate', 'intermediate', 'root');
  issue('member', 'member', 'intermediate');
  writeFileSync(join(folder, 'chain'), pem('member') + pem('intermediate') + pem('member.key'));
});
afterAll(() => rmSync(folder, { recursive: true }));

describe('the CA for a connection URL', () => {
  it('is the root that signed the chain', async () => {
    expect(await find('chain', ['namesake', 'root', 'root'])).toEqual([pem('root')]);
  });

  it('is the certificate itself if that is self-signed', async () => {
    expect(await find('root', [])).toEqual([pem('root')]);
  });

  it('is unknown if no file has the root', async () => {
    expect(await find('chain', ['namesake'])).toBeUndefined();
  });

  it('is not needed for a public root', async () => {
    expect(await find('chain', ['root'], [pem('root')])).toEqual([]);
  });
});
