import { Buffer } from 'node:buffer';

/** How a user was let in. */
export interface Login {
  /** The name of the user. Empty for members and for nobody. */
  readonly name: string;
  /** The auth revision by which the user was let in. */
  readonly authRevision: number;
  /** True when a certificate proves the name. Otherwise a later change of the password ends the login. */
  readonly hasCertificate: boolean;
}

/**
 * The author of a request. The caller stands in the log with each command, so that every member decides alike
 * whether the command may take effect.
 *
 * - `nobody`: somebody without a valid login.
 * - `member`: a member itself, for example when it compacts or raises an alarm. No client can be this caller.
 * - `user`: a user of the store.
 */
export interface Caller extends Login {
  readonly kind: 'nobody' | 'member' | 'user';
  /**
   * The form in commands and messages:
   *
   *   0     kind: 0 nobody, 1 a member, 2 a user, 3 a user with a certificate. The other fields exist only
   *         for users.
   *   1-6   auth revision
   *   7-8   length of the name
   *   9-    name in UTF-8
   */
  readonly encoded: Uint8Array;
}

const userKind = 2;
const certificateKind = 3;
const nameAt = 9;

/** The longest name of a user or a role, in UTF-8. */
export const nameBytesMax = 1_024;

const nameless = { name: '', authRevision: 0, hasCertificate: false } as const;
export const nobody: Caller = { kind: 'nobody', ...nameless, encoded: Uint8Array.of(0) };
/**
 * Nobody, too: a caller without a token, whose certificate has a common name that does not count. The refusal says
 * so.
 */
export const unnamedByCertificate: Caller = { ...nobody };
export const ownMember: Caller = { kind: 'member', ...nameless, encoded: Uint8Array.of(1) };

/** The caller of a request whose token is not valid. No user has an empty name. */
export const unknownUser: Caller = userCaller('', 0);

/**
 * Makes the caller for a user who was let in. A certificate or a signed token may have a name that is too long for any
 * user. Its caller is {@link unknownUser}.
 */
export function userCaller(name: string, authRevision: number, hasCertificate = false): Caller {
  const bytes = Buffer.from(name, 'utf8');
  if (bytes.length > nameBytesMax) return unknownUser;
  // Sessions and the client list keep callers for hours, and a slice of Node's pool would keep its whole 8 kB.
  const encoded = Buffer.alloc(nameAt + bytes.length);
  encoded[0] = hasCertificate ? certificateKind : userKind;
  encoded.writeUIntBE(authRevision, 1, 6);
  encoded.writeUInt16BE(bytes.length, 7);
  encoded.set(bytes, nameAt);
  return { kind: 'user', name, authRevision, hasCertificate, encoded };
}

/** The length of the caller that begins at `at`. @throws RangeError when the bytes end before */
export function callerBytes(bytes: Uint8Array, at: number): number {
  if (bytes[at] < userKind) return 1;
  if (at + nameAt > bytes.length) throw new RangeError('the bytes end within a caller');
  return nameAt + 256 * bytes[at + 7] + bytes[at + 8];
}

/** The user that was decoded last. One user often makes many requests in a row. */
let last: Caller | undefined;

/** Decodes the caller that begins at `at`. @throws RangeError when the bytes are none */
export function decodeCaller(bytes: Uint8Array, at = 0): Caller {
  const kind = bytes[at] ?? Number.NaN;
  if (!(kind <= certificateKind)) throw new RangeError(`there is no caller of kind ${kind}`);
  if (kind < userKind) return kind === 1 ? ownMember : nobody;
  const end = at + callerBytes(bytes, at);
  if (end > bytes.length) throw new RangeError('the bytes end within the name of a caller');
  if (last !== undefined && isEncodedAt(last.encoded, bytes, at, end)) return last;
  // Copied outside the pool, so that a remembered user keeps neither the command nor a pooled buffer in memory.
  const encoded = Buffer.alloc(end - at);
  encoded.set(bytes.subarray(at, end));
  last = {
    kind: 'user',
    name: encoded.toString('utf8', nameAt),
    authRevision: encoded.readUIntBE(1, 6),
    hasCertificate: kind === certificateKind,
    encoded,
  };
  return last;
}

function isEncodedAt(encoded: Uint8Array, bytes: Uint8Array, at: number, end: number): boolean {
  if (encoded.length !== end - at) return false;
  for (let index = 0; index < encoded.length; index++) if (encoded[index] !== bytes[at + index]) return false;
  return true;
}
