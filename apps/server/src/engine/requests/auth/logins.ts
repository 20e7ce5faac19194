import { GrpcStatus, ProtocolError } from '@conclave/protocol';
import { rootUser, type User } from '../../auth/account.js';
import { type AuthState } from '../../auth/auth-state.js';
import { costOf, type Passwords, randomPasswordCost } from '../../platform/passwords.js';
import { sha256 } from '../../platform/sha256.js';
import { LoginQueue, type WaitingLogin } from './login-queue.js';

/** bcrypt ignores everything after this many bytes, so longer passwords are refused. */
const passwordBytesMax = 72;
/** The number of users whose last right password is remembered. */
const rememberedMax = 10_000;

/** The name under which logins of unknown users wait. No user has it. */
const unknownUser = '';

/** It is tied to `User.since` and not to the stored hash, so that it survives a rehash. */
interface Verified {
  readonly since: number;
  readonly salt: string;
  readonly digest: string;
}

/**
 * Checks passwords, one at a time. A password that was right a moment ago is recognised at once, until the user gets
 * another one.
 */
export class Logins {
  /** The last correct password, by user. */
  private readonly verified = new Map<string, Verified>();
  private readonly queue: LoginQueue;
  /**
   * The checks under way, by user and password. Many instances of an app log in at the same moment. The names of unknown
   * users count, too, so that their logins take as long.
   */
  private readonly checks = new Map<string, Promise<boolean>>();

  constructor(
    private readonly auth: AuthState,
    private readonly passwords: Passwords,
    now: () => number,
  ) {
    this.queue = new LoginQueue(now);
  }

  /** Resolves with the user. @throws ProtocolError AuthFailed, RequestTooManyRequests */
  async check(name: string, password: string, address: string): Promise<User> {
    const user = this.auth.user(name);
    const hash = user?.password;
    const known = this.verified.get(name);
    const isKnown = user !== undefined && known?.since === user.since;
    if (isKnown && known.digest === digestOf(password, known.salt)) return user;
    const digest = digestOf(password, hash ?? '');
    // For an unknown user the password is compared with that of root, so that the answer takes as long.
    const compared = hash ?? this.rootHash;
    const isHopeless = hash === undefined || isKnown;
    const waiting = { address, name: user === undefined ? unknownUser : name, isHopeless };
    const isRight = await this.once(`${name} ${digest}`, () =>
      this.inTurn(waiting, () => this.matches(password, compared)),
    );
    if (!isRight || user === undefined || hash === undefined) throw ProtocolError.of('AuthFailed');
    if (this.verified.size >= rememberedMax) this.verified.clear();
    this.verified.set(name, { since: user.since, salt: hash, digest });
    return user;
  }

  private get rootHash(): string {
    return this.auth.user(rootUser)?.password ?? '';
  }

  private async matches(password: string, hash: string): Promise<boolean> {
    const isRight = await this.passwords.matches(password, hash);
    // A fast rejection would distinguish the name of an app token from an unknown name.
    if (!isRight && costOf(hash) === randomPasswordCost && costOf(this.rootHash) > randomPasswordCost)
      await this.passwords.matches(password, this.rootHash);
    return isRight;
  }

  private once(key: string, check: () => Promise<boolean>): Promise<boolean> {
    let outcome = this.checks.get(key);
    if (outcome === undefined) {
      outcome = check().finally(() => this.checks.delete(key));
      this.checks.set(key, outcome);
    }
    return outcome;
  }

  private inTurn(
    who: Omit<WaitingLogin, 'check' | 'refuse'>,
    matches: () => Promise<boolean>,
  ): Promise<boolean> {
    return new Promise((resolve, reject) => {
      const check = async (): Promise<boolean> => {
        try {
          const isRight = await matches();
          resolve(isRight);
          return isRight;
        } catch (error) {
          // The password was not checked, so it was no mistake of the user.
          reject(error instanceof Error ? error : new Error(String(error)));
          return true;
        }
      };
      this.queue.add({ ...who, check, refuse: () => reject(ProtocolError.of('RequestTooManyRequests')) });
    });
  }
}

/** @throws ProtocolError InvalidArgument */
export function checkPasswordLength(password: string): void {
  const bytes = new TextEncoder().encode(password).length;
  if (bytes <= passwordBytesMax) return;
  throw ProtocolError.unnamed(
    GrpcStatus.InvalidArgument,
    `conclave: this password has ${bytes} bytes in UTF-8, and the limit is ${passwordBytesMax}`,
  );
}

/** Stands for a password. It includes the stored hash, and so its random salt. */
export function digestOf(password: string, hash: string): string {
  return sha256(`${hash} ${password}`).toString('hex');
}
