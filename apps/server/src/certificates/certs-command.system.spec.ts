import { execFileSync } from 'node:child_process';
import { X509Certificate } from 'node:crypto';
import { mkdtempSync, readdirSync, readFileSync, rmSync, statSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createSecureContext } from 'node:tls';
import { afterAll, describe, expect, it } from 'vitest';
import { makeCertificates } from './certs-command.js';

const home = mkdtempSync(join(tmpdir(), 'conclave-certs-'));
afterAll(() => rmSync(home, { recursive: true }));

async function make(
  folder: string,
  options: { hosts?: string; days?: string } = {},
): Promise<[number, string]> {
  const lines: string[] = [];
  const given = { folder: join(home, folder), hosts: 'localhost,127.0.0.1', days: '30', ...options };
  const errors: string[] = [];
  const code = await makeCertificates(
    given,
    (line) => lines.push(line),
    (line) => errors.push(line),
  );
  expect(code === 0 ? errors : lines).toEqual([]);
  return [code, [...lines, ...errors].join('\n')];
}

describe('conclave certs', () => {
  it('makes certificates of one authority for members and clients, with keys for their owner only', async () => {
    const [code, said] = await make('all certs', { hosts: 'a.example, *.b.example,10.0.0.7,::1' });
    expect(code).toBe(0);
    const file = (name: string): string => join(home, 'all certs', name);
    const read = (name: string): X509Certificate => new X509Certificate(readFileSync(file(`${name}.pem`)));
    const authority = read('ca');
    expect(authority.verify(authority.publicKey)).toBe(true);
    for (const name of ['server', 'peer', 'client']) {
      expect(read(name).checkIssued(authority) && read(name).verify(authority.publicKey), name).toBe(true);
      createSecureContext({
        cert: readFileSync(file(`${name}.pem`)),
        key: readFileSync(file(`${name}-key.pem`)),
      });
      expect(statSync(file(`${name}-key.pem`)).mode & 0o777, name).toBe(0o600);
    }
    const server = read('server');
    const served = [server.checkHost('a.example'), server.checkHost('x.b.example'), server.checkIP('::1')];
    expect(served).not.toContain(undefined);
    expect(server.checkHost('c.example')).toBeUndefined();
    expect(said).toContain(`--cert-file '${file('server.pem')}'`);
    expect(said).toContain('https://10.0.0.7:2379');
  });

  it('replaces nothing that is there', async () => {
    await make('kept');
    const before = readFileSync(join(home, 'kept/ca.pem'), 'utf8');
    expect(await make('kept')).toEqual([
      1,
      expect.stringMatching(/ca\.pem already exists; nothing was written/),
    ]);
    expect(readFileSync(join(home, 'kept/ca.pem'), 'utf8')).toBe(before);
    rmSync(join(home, 'kept/ca.pem'));
    expect(await make('kept')).toEqual([1, expect.stringMatching(/server\.pem already exists/)]);
    expect(readdirSync(join(home, 'kept'))).not.toContain('ca.pem');
  });

  it('makes certificates that strict clients accept', async () => {
    await make('strict');
    const file = (name: string): string => join(home, 'strict', name);
    const strict = ['verify', '-x509_strict', '-CAfile', file('ca.pem'), file('server.pem')];
    expect(execFileSync('openssl', strict, { encoding: 'utf8' })).toContain('OK');
  });

  it.each([
    [{ hosts: 'https://a.example' }, /without scheme or port/],
    [{ hosts: 'a.example:2379' }, /without scheme or port/],
    [{ hosts: ' , ' }, /--hosts/],
    [{ days: '0' }, /between 1 and/],
    [{ days: 'a year' }, /between 1 and/],
  ])('refuses %j and writes nothing', async (options, expected) => {
    expect(await make('refused', options)).toEqual([2, expect.stringMatching(expected)]);
    expect(readdirSync(home)).not.toContain('refused');
  });
});
