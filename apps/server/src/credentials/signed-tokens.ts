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
    readKey(path, (content) => fitting(parsePem(content, parse), method));
  const signingKey = privateKey === undefined ? undefined : read(privateKey, createPrivateKey);
  const verifying = publicKey === undefined ? undefined : read(publicKey, createPublicKey);
  if (signingKey !== undefined && verifying?.equals(createPublicKey(signingKey)) === false) {
    throw new TokenKeyError(
      `--auth-token: the public key ${publicKey} does not match the private key ${privateKey}; ` +
        'correct the pair, or omit pub-key to derive it',
    );
  }
  // A public key can be made from its private one.
  return { verifying: verifying ?? createPublicKey(signingKey!), signingKey };
}

/** @throws Error when there is nothing in the file. Everybody would know that secret. */
function secretOf(content: Buffer): KeyObject {
  if (/^[\r\n]*$/.test(content.toString('latin1'))) throw new Error('the file is empty');
  return createSecretKey(content);
}

/** RFC 7518 requires this size, and `jose` neither signs nor verifies with less. */
const rsaBitsMin = 2_048;
/** The curves of ECDSA, by the digits of the algorithm. */
const curves: Readonly<Record<string, string>> = { 256: 'prime256v1', 384: 'secp384r1', 512: 'secp521r1' };

/** Returns the key. @throws Error when it is of another kind than the algorithm needs. */
function fitting(key: KeyObject, method: string): KeyObject {
  const needed =
    method === 'EdDSA' ? 'ed25519' : method.startsWith('ES') ? `ec ${curves[method.slice(2)]}` : 'rsa';
  const curve = key.asymmetricKeyDetails?.namedCurve;
  const kind = [key.asymmetricKeyType, curve].filter((part) => part !== undefined).join(' ');
  if (kind !== needed) throw new Error(`${method} requires a key of type ${needed}, but this key is ${kind}`);
  const bits = key.asymmetricKeyDetails?.modulusLength;
  if (bits !== undefined && bits < rsaBitsMin) {
    throw new Error(
      `${method} requires at least ${rsaBitsMin} bits, but this key has ${bits}; create one with ` +
        `\`openssl genpkey -algorithm rsa -pkeyopt rsa_keygen_bits:${rsaBitsMin}\``,
    );
  }
  return key;
}

/** OpenSSL's own errors name neither the cause nor the remedy. */
function parsePem(content: Buffer, parse: (content: Buffer) => KeyObject): KeyObject {
  const text = content.toString('latin1');
  if (/-----BEGIN ENCRYPTED |^Proc-Type: 4,ENCRYPTED/m.test(text))
    throw new Error('it is encrypted; remove the passphrase with `openssl pkey -in KEY -out FILE`');
  if (/-----BEGIN OPENSSH |^ssh-/.test(text))
    throw new Error('it is in OpenSSH format; create a PEM key with `openssl genpkey`');
  try {
    return parse(content);
  } catch (error) {
    const kind = parse === createPrivateKey ? 'private' : 'public';
    throw new Error(`it contains no ${kind} key in PEM format`, { cause: error });
  }
}

function readKey(path: string, parse: (content: Buffer) => KeyObject): KeyObject {
  try {
    return parse(readFileSync(path));
  } catch (error) {
    const reason = error instanceof Error ? error.message : String(error);
    throw new TokenKeyError(`--auth-token: the key ${path} cannot be used: ${reason}`, { cause: error });
  }
}
