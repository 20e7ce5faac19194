import { type Buffer } from 'node:buffer';
import { createPrivateKey, createPublicKey, createSecretKey, type KeyObject } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { type JsonWebTokens, type TokenClaims } from '../engine/platform/json-web-tokens.js';
import { type TokenSigning } from '../options/token-signing.js';

/** The keys for tokens cannot be used. The message names the file. */
export class TokenKeyError extends Error {
  override readonly name = 'TokenKeyError';
}

/**
 * Signs and verifies JSON web tokens with the claims of etcd: `username`, `revision` and `exp`. Only the
 * configured algorithm is accepted, whatever a token says about itself.
 *
 * @throws TokenKeyError when a file cannot be read, or has no key for the algorithm.
 */
export function openSignedTokens(signing: TokenSigning, wall: () => number): JsonWebTokens {
  const { method, ttlMs } = signing;
  const { verifying, signingKey } = readKeys(signing);
  // Most members sign no tokens, and start without this package.
  const jose = import('jose');
  const sign = async (username: string, revision: number): Promise<string> => {
    const { SignJWT } = await jose;
    return new SignJWT({ username, revision })
      .setProtectedHeader({ alg: method })
      .setExpirationTime(new Date(wall() + ttlMs))
      .sign(signingKey!);
  };
  return {
    sign: signingKey === undefined ? undefined : sign,
    async verify(token) {
      const { jwtVerify } = await jose;
      try {
        const { payload } = await jwtVerify(token, verifying, {
          algorithms: [method],
          currentDate: new Date(wall()),
          requiredClaims: ['exp'],
        });
        return claimsOf(payload);
      } catch {
        return undefined;
      }
    },
  };
}

/** Revisions are stored in 48 bits. */
const revisionEnd = 2 ** 48;

function claimsOf({ username, revision, exp }: Record<string, unknown>): TokenClaims | undefined {
  if (typeof username !== 'string' || username === '') return undefined;
  if (
    typeof revision !== 'number' ||
    !Number.isSafeInteger(revision) ||
    revision < 0 ||
    revision >= revisionEnd
  )
    return undefined;
  if (typeof exp !== 'number') return undefined;
  return { user: username, authRevision: revision, expiresAt: exp * 1_000 };
}

function readKeys({ method, publicKey, privateKey }: TokenSigning): {
  readonly verifying: KeyObject;
  readonly signingKey: KeyObject | undefined;
} {
  if (method.startsWith('HS')) {
    const secret = readKey(privateKey ?? '', secretOf);
    return { verifying: secret, signingKey: secret };
  }
  const read = (path: string, parse: (content: Buffer) => KeyObject): KeyObject =>
    readKey(path, (content) => fitting(parse(content), method));
  const signingKey = privateKey === undefined ? undefined : read(privateKey, createPrivateKey);
  const verifying = publicKey === undefined ? undefined : read(publicKey, createPublicKey);
  // A public key can be made from its private one.
  return { verifying: verifying ?? createPublicKey(signingKey!), signingKey };
}

/** @throws Error when there is nothing in the file. Everybody would know that secret. */
function secretOf(content: Buffer): KeyObject {
  if (content.length === 0) throw new Error('the file is empty');
  return createSecretKey(content);
}

/** The curves of ECDSA, by the digits of the algorithm. */
const curves: Readonly<Record<string, string>> = { 256: 'prime256v1', 384: 'secp384r1', 512: 'secp521r1' };

/** Returns the key. @throws Error when it is of another kind than the algorithm needs. */
function fitting(key: KeyObject, method: string): KeyObject {
  const needed = method.startsWith('ES') ? `ec ${curves[method.slice(2)]}` : 'rsa';
  const curve = key.asymmetricKeyDetails?.namedCurve;
  const kind = [key.asymmetricKeyType, curve].filter((part) => part !== undefined).join(' ');
  if (kind !== needed)
    throw new Error(`${method} needs a key of the kind ${needed}, and this one is ${kind}`);
  return key;
}

function readKey(path: string, parse: (content: Buffer) => KeyObject): KeyObject {
  try {
    return parse(readFileSync(path));
  } catch (error) {
    const reason = error instanceof Error ? error.message : String(error);
    throw new TokenKeyError(`--auth-token: the key ${path} cannot be used: ${reason}`, { cause: error });
  }
}
