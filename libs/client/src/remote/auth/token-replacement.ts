import { isConclaveError, UnauthorizedError } from '../../base/errors.js';
import { type ClientWarning } from '../../base/host.js';
import { type Clock } from '../../base/runtime.js';
import { type Link } from '../connection/link.js';
import { isOutdatedBy } from './hanging-token.js';
import { type Authorization, type Tokens } from './tokens.js';

export interface TokenReplacementOptions {
  readonly tokens: Tokens;
  readonly clock: Clock;
  readonly warn: (warning: ClientWarning) => void;
}

/**
 * `outdated`: the store was restored since the previous login. `rejected`: the member rejects the credentials.
 * `unproven`: the member only lags, or the login had no result.
 */
export type ReplacementResult = 'outdated' | 'rejected' | 'unproven';

/**
 * Replaces a token that seems to hang by logging in again. A token also hangs at a lagging member, or at one of another
 * cluster. So this login is separate: no call waits for it, and only its success changes the client's token.
 */
export class TokenReplacement {
  /** By endpoint, so that a rejection by another cluster does not delay a login at the client's own. */
  private readonly logins = new Map<string, Tokens>();
  private readonly warned = new Set<string>();
  private isStopped = false;
  /** True while a login has no result yet. */
  isRunning = false;

  constructor(private readonly options: TokenReplacementOptions) {}

  /** Never rejects. */
  async replace(used: Authorization, link: Link): Promise<ReplacementResult> {
    if (this.isStopped) return 'unproven';
    const { tokens, clock } = this.options;
    const separate = this.logins.get(link.endpoint) ?? tokens.separate();
    this.logins.set(link.endpoint, separate);
    const timer = clock.setTimer(tokens.timeoutMs, () => this.warnOnce('waiting', separate.secretProblem));
    this.isRunning = true;
    try {
      const issued = await separate.renewed(link);
      if (this.isStopped) return 'unproven';
      tokens.takeOver(used, separate);
      return isOutdatedBy(used, issued) ? 'outdated' : 'unproven';
    } catch (error) {
      // A member that does not respond is reported by the calls that wait for it.
      if (this.isStopped || !isConclaveError(error)) return 'unproven';
      this.warnOnce(error.code, error.message);
      return error instanceof UnauthorizedError ? 'rejected' : 'unproven';
    } finally {
      this.isRunning = false;
      timer.cancel();
    }
  }

  /** Ignores the result of a running login, and stops calling the credential function. */
  stop(): void {
    this.isStopped = true;
    for (const separate of this.logins.values()) separate.close();
  }

  private warnOnce(kind: string, problem: string | undefined): void {
    if (problem === undefined || this.warned.has(kind)) return;
    this.warned.add(kind);
    const message = `auth: a member does not respond to the login token, and the client cannot get a new one: ${problem}`;
    this.options.warn({ code: 'login-failed', message });
  }
}
