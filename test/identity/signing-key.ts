import { generateKeyPairSync, randomUUID, sign, type webcrypto } from 'node:crypto';

export type Claims = Readonly<Record<string, unknown>>;

/** An RS256 key, which signs without the library that the center verifies with. */
export class SigningKey {
  private readonly pair = generateKeyPairSync('rsa', { modulusLength: 2_048 });

  constructor(readonly id: string = randomUUID()) {}

  jwk(part: 'publicKey' | 'privateKey'): webcrypto.JsonWebKey & { readonly kid: string } {
    return { ...this.pair[part].export({ format: 'jwk' }), kid: this.id, alg: 'RS256', use: 'sig' };
  }

  sign(claims: Claims): string {
    const input = [{ alg: 'RS256', kid: this.id }, claims].map(encodeClaims).join('.');
    return `${input}.${sign('sha256', Buffer.from(input), this.pair.privateKey).toString('base64url')}`;
  }
}

export function encodeClaims(claims: Claims): string {
  return Buffer.from(JSON.stringify(claims)).toString('base64url');
}

export function decodeClaims(encoded: string): Claims {
  return JSON.parse(Buffer.from(encoded, 'base64url').toString()) as Claims;
}
