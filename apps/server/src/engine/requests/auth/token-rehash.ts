import { Buffer } from 'node:buffer';
import { type Caller } from '../../auth/caller.js';
import { costOf, randomPasswordCost } from '../../platform/passwords.js';
import { type MemberComponents } from '../member-components.js';

/** `app@env/suffix`, and 32 bytes in base64url. */
const tokenName = /^[^/]+@[^/]+\/[a-z\d]{6}$/;
const tokenSecret = /^[\w-]{42}[AEIMQUYcgkosw048]$/;
/** Fewer than one in 100,000 generated secrets is below these, and keeps its slow hash. */
const lettersPerCaseMin = 4;
const distinctMin = 20;

/** A stored token does not record that its secret was generated, so only its form shows it. */
function isGeneratedToken(name: string, secret: string): boolean {
  return (
    tokenName.test(name) &&
    tokenSecret.test(secret) &&
    new Set(secret).size >= distinctMin &&
    [/[a-z]/g, /[A-Z]/g].every((letters) => (secret.match(letters)?.length ?? 0) >= lettersPerCaseMin)
  );
}

/** Gives the app tokens that 0.1.0 stored the fast hash that new ones have. */
export class TokenRehash {
  /** All instances of an app log in at once, and one entry is enough. */
  private readonly running = new Set<string>();

  constructor(
    private readonly parts: Pick<MemberComponents, 'machine' | 'passwords' | 'logger'>,
    private readonly proposeLogin: (user: Caller, payload: Uint8Array) => Promise<unknown>,
  ) {}

  /**
   * Runs in the background. After a failure, the next login tries again.
   *
   * @param user with the auth revision of the password check, so that a later password change rejects the entry.
   */
  afterLogin(user: Caller, secret: string): void {
    const { machine, logger } = this.parts;
    const { name } = user;
    const isSlow = costOf(machine.auth.user(name)?.password ?? '') > randomPasswordCost;
    if (!isSlow || this.running.has(name) || !isGeneratedToken(name, secret)) return;
    this.running.add(name);
    void this.rehash(user, secret)
      .then(
        () => logger.info('rehashed an app token', { user: name }),
        (error: unknown) =>
          logger.warn('cannot rehash an app token; its next login tries again', {
            user: name,
            reason: String(error),
          }),
      )
      .finally(() => this.running.delete(name));
  }

  private async rehash(user: Caller, secret: string): Promise<void> {
    const hash = Buffer.from(await this.parts.passwords.hash(secret, randomPasswordCost), 'latin1');
    await this.proposeLogin(user, hash);
  }
}
