import { createHmac, createPrivateKey, createSecretKey, generateKeyPairSync, randomBytes } from 'node:crypto';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type JWK, SignJWT } from 'jose';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { openSignedTokens, TokenKeyError } from './signed-tokens.js';

const folder = mkdtempSync(join(tmpdir(), 'conclave-tokens-'));
const file = (name: string): string => join(folder, name);
let now = Date.UTC(2030, 0, 1);
const wall = (): number => now;

beforeAll(() => {
  const pairs = {
    rsa: generateKeyPairSync('rsa', { modulusLength: 2_048 }),
    ec: generateKeyPairSync('ec', { namedCurve: 'P-256' }),
    ed: generateKeyPairSync('ed25519'),
    otherEd: generateKeyPairSync('ed25519'),
    weak: generateKeyPairSync('rsa', { modulusLength: 1_024 }),
  };
  for (const [name, { publicKey, privateKey }] of Object.entries(pairs)) {
    writeFileSync(file(`${name}.pub`), publicKey.export({ type: 'spki', format: 'pem' }));
    writeFileSync(file(`${name}.key`), privateKey.export({ type: 'pkcs8', format: 'pem' }));
  }
  writeFileSync(file('secret'), randomBytes(64));
});

afterAll(() => rmSync(folder, { recursive: true }));

function opened(method: string, name: string, publicKey?: string) {
  const privateKey = name === '' ? undefined : file(name);
  return openSignedTokens(
    { method, privateKey, publicKey: publicKey === undefined ? undefined : file(publicKey), ttlMs: 60_000 },
    wall,
  );
}

describe('signed tokens', () => {
  it.each([
    ['RS256', 'rsa.key'],
    ['PS512', 'rsa.key'],
    ['ES256', 'ec.key'],
    ['EdDSA', 'ed.key'],
    ['HS384', 'secret'],
  ])('of %s name their user until they expire', async (method, key) => {
    const tokens = opened(method, key);
    const token = await tokens.sign!('ann', 7);
    const claims = { user: 'ann', authRevision: 7, expiresAt: now + 60_000 };
    expect(await tokens.verify(token)).toEqual(claims);
    now += 60_000;
    expect(await tokens.verify(token)).toBeUndefined();
  });

  it('are verified with the public key alone, and not made', async () => {
    const verifying = opened('RS256', '', 'rsa.pub');
    expect(verifying.sign).toBeUndefined();
    expect(await verifying.verify(await opened('RS256', 'rsa.key').sign!('ann', 7))).toMatchObject({
      user: 'ann',
    });
  });

  it('count only when they are whole, and signed by the right key with the right algorithm', async () => {
    const tokens = opened('RS256', 'rsa.key');
    const [header, payload, signature] = (await tokens.sign!('ann', 7)).split('.') as [
      string,
      string,
      string,
    ];
    const encoded = (value: object): string => Buffer.from(JSON.stringify(value)).toString('base64url');
    const exp = now / 1_000 + 60;
    const root = encoded({ username: 'root', revision: 7, exp });
    // The public key is no secret, so an HMAC with it proves nothing.
    const confused = await new SignJWT({ username: 'root', revision: 7, exp })
      .setProtectedHeader({ alg: 'HS256' })
      .sign(readFileSync(file('rsa.pub')));
    const forged = [
      `${header}.${root}.${signature}`,
      `${encoded({ alg: 'none' })}.${root}.`,
      `${header}.${payload}.`,
      await opened('PS256', 'rsa.key').sign!('root', 7),
      await opened('ES256', 'ec.key').sign!('root', 7),
      confused,
      '',
      'a.b.c',
    ];
    expect(await Promise.all(forged.map((token) => tokens.verify(token)))).toEqual(
      forged.map(() => undefined),
    );
  });

  it('cannot bring or name a key of their own', async () => {
    const tokens = opened('RS256', 'rsa.key');
    const { publicKey, privateKey } = generateKeyPairSync('rsa', { modulusLength: 2_048 });
    const jwk = publicKey.export({ format: 'jwk' }) as JWK;
    const claims = { username: 'root', revision: 7, exp: now / 1_000 + 60 };
    const headers = [
      { jwk },
      { jku: 'https://keys.example/all' },
      { x5u: 'https://keys.example/chain' },
      { kid: '../../../../dev/null' },
      { kid: "' or '1'='1" },
      { crit: ['own'], own: true },
    ];
    const forged = headers.map((header) =>
      new SignJWT(claims)
        .setProtectedHeader({ alg: 'RS256', ...header })
        .sign(privateKey, { crit: { own: true } }),
    );
    // An empty file has an empty secret. A token that is signed with it proves nothing either.
    const header = Buffer.from('{"alg":"HS256","kid":"/dev/null"}').toString('base64url');
    const signed = `${header}.${Buffer.from(JSON.stringify(claims)).toString('base64url')}`;
    const emptily = `${signed}.${createHmac('sha256', '').update(signed).digest('base64url')}`;
    for (const token of [...(await Promise.all(forged)), emptily])
      expect(await tokens.verify(token)).toBeUndefined();
  });

  it('without a user, a revision or an end, expired or of the future are refused, though the signature is right', async () => {
    const secret = createSecretKey(readFileSync(file('secret')));
    const tokens = opened('HS256', 'secret');
    const full = { username: 'ann', revision: 7, exp: now / 1_000 + 60 };
    const made = (claims: object): Promise<string> =>
      new SignJWT({ ...claims }).setProtectedHeader({ alg: 'HS256' }).sign(secret);
    expect(await tokens.verify(await made(full))).toMatchObject({ user: 'ann' });
    for (const wrong of [
      { username: '' },
      { username: 1 },
      { revision: -1 },
      { revision: 2 ** 48 },
      { revision: 'x' },
      { exp: undefined },
      { exp: 'x' },
      { exp: now / 1_000 },
      { exp: -1 },
      { nbf: now / 1_000 + 30 },
    ])
      expect(await tokens.verify(await made({ ...full, ...wrong })), JSON.stringify(wrong)).toBeUndefined();
    expect(await tokens.verify(await made({}))).toBeUndefined();
  });

  it('need a key that fits, and the error names the file', () => {
    expect(() => opened('RS256', 'none.key')).toThrow(TokenKeyError);
    expect(() => opened('RS256', 'none.key')).toThrow(file('none.key'));
    expect(() => opened('RS256', 'secret')).toThrow(file('secret'));
    writeFileSync(file('empty'), '');
    expect(() => opened('HS256', 'empty')).toThrow('the file is empty');
    expect(() => opened('RS256', 'ec.key')).toThrow(
      'RS256 requires a key of type rsa, but this key is ec prime256v1',
    );
    expect(() => opened('ES384', 'ec.key')).toThrow('ec secp384r1');
    expect(() => opened('EdDSA', 'rsa.key')).toThrow('ed25519');
  });

  it('accept a key file with a byte order mark and CRLF line endings', async () => {
    writeFileSync(
      file('windows.key'),
      `\uFEFF${readFileSync(file('ed.key'), 'utf8').replaceAll('\n', '\r\n')}`,
    );
    const token = await opened('EdDSA', 'windows.key', 'ed.pub').sign!('ann', 7);
    expect(await opened('EdDSA', '', 'ed.pub').verify(token)).toMatchObject({ user: 'ann' });
  });

  it('reject at startup the keys with which every login would fail', () => {
    const encrypted = { type: 'pkcs8', format: 'pem', cipher: 'aes-256-cbc', passphrase: 'x' } as const;
    writeFileSync(file('encrypted.key'), createPrivateKey(readFileSync(file('ed.key'))).export(encrypted));
    writeFileSync(file('ssh.key'), '-----BEGIN OPENSSH PRIVATE KEY-----\n');
    writeFileSync(file('newline'), '\n');
    expect(() => opened('RS256', 'weak.key')).toThrow('at least 2048 bits, but this key has 1024');
    expect(() => opened('PS256', '', 'weak.pub')).toThrow('at least 2048 bits');
    expect(() => opened('EdDSA', 'ed.key', 'otherEd.pub')).toThrow('does not match the private key');
    expect(() => opened('EdDSA', 'ed.pub')).toThrow('no private key in PEM format');
    expect(() => opened('EdDSA', 'encrypted.key')).toThrow('remove the passphrase');
    expect(() => opened('EdDSA', 'ssh.key')).toThrow('OpenSSH format');
    expect(() => opened('HS256', 'newline')).toThrow('the file is empty');
  });
});
