import { ProtocolError } from '@conclave/protocol';
import { type AuthState } from '../../auth/auth-state.js';
import { type Clock } from '../../platform/clock.js';
import { digestOf, type Logins } from './logins.js';

/** The number of passwords that wait, and of users whose last wrong password is remembered. */
const waitingMax = 10_000;
const rememberedMax = 10_000;
/** About the time of a check. On a busy machine a check takes longer, and needs no longer pause. */
const pauseMsMax = 50;

/**
 * Finds out whether a login would be let in, while authentication is off. Nobody waits for that, so the checks come one
 * after the other, with pauses. A right password is then known when authentication is enabled.
 */
export class PasswordTrials {
  /** A digest of the last wrong password, by user. Programs repeat it for ever, so it is checked once. */
  private readonly wrong = new Map<string, string>();
  /** Resolves when the next check may begin. */
  private turn = Promise.resolve();
  private waiting = 0;

  constructor(
    private readonly logins: Pick<Logins, 'check'>,
    private readonly auth: Pick<AuthState, 'user'>,
    private readonly clock: Pick<Clock, 'now' | 'after'>,
  ) {}

  /** @throws ProtocolError RequestTooManyRequests (rejects) */
  async isRight(name: string, password: string, address: string): Promise<boolean> {
    if (this.waiting >= waitingMax) throw ProtocolError.of('RequestTooManyRequests');
    this.waiting++;
    const { turn } = this;
    let pass!: () => void;
    this.turn = new Promise((resolve) => (pass = resolve));
    await turn;
    const startedAt = this.clock.now();
    try {
      return await this.check(name, password, address);
    } finally {
      this.waiting--;
      const pauseMs = Math.min(this.clock.now() - startedAt, pauseMsMax);
      if (pauseMs < 1) pass();
      else this.clock.after(pauseMs, pass);
    }
  }

  /** The time that this takes may tell whether there is such a user, because it delays no answer. */
  private async check(name: string, password: string, address: string): Promise<boolean> {
    const hash = this.auth.user(name)?.password;
    if (hash === undefined) return false;
    const digest = digestOf(password, hash);
    if (this.wrong.get(name) === digest) return false;
    try {
      await this.logins.check(name, password, address);
      return true;
    } catch (error) {
      if (!(error instanceof ProtocolError) || error.reason !== 'AuthFailed') throw error;
      if (this.wrong.size >= rememberedMax) this.wrong.clear();
      this.wrong.set(name, digest);
      return false;
    }
  }
}
