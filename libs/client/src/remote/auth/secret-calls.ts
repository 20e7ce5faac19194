import { ClosedError, isConclaveError, UnavailableError } from '../../base/errors.js';
import { type Clock, type Timer } from '../../base/runtime.js';
import { type Credentials, type LoginSecret, secretOf } from './credentials.js';

/** The time between two calls doubles up to this, so that a slow secret store does not get ever more requests. */
const longestWaitMs = 30_000;

/**
 * Gets the secret for one login from the application's function. If a call has not settled within the time limit, the
 * function is called again. Earlier calls stay valid, and the first success wins, so a slow function still works.
 */
export class SecretCalls {
  /** Rejects when every call so far has failed, or after {@link stop}. */
  readonly secret: Promise<LoginSecret>;
  private readonly option: string;
  private resolve: (secret: LoginSecret) => void = () => undefined;
  private reject: (error: Error) => void = () => undefined;
  private timer: Timer | undefined;
  private running = 0;
  private lastFailure: Error | undefined;

  constructor(
    private readonly credentials: Credentials,
    private readonly clock: Clock,
    private readonly limitMs: number,
  ) {
    this.option = 'token' in credentials ? 'auth.token' : 'auth.password';
    this.secret = new Promise<LoginSecret>((resolve, reject) => {
      this.resolve = resolve;
      this.reject = reject;
    }).finally(() => this.timer?.cancel());
    this.call(limitMs);
  }

  /** Explains why a request is still waiting for the secret. */
  get problem(): string {
    const later = this.lastFailure === undefined ? '' : ` (another call: ${this.lastFailure.message})`;
    return `the function ${this.option} has not returned${later}; check what it waits for, and give it a timeout`;
  }

  stop(): void {
    this.reject(new ClosedError());
  }

  private call(waitMs: number): void {
    const nextWaitMs = Math.max(this.limitMs, Math.min(2 * waitMs, longestWaitMs));
    this.timer = this.clock.setTimer(waitMs, () => this.call(nextWaitMs));
    this.running += 1;
    secretOf(this.credentials).then(this.resolve, (cause: unknown) => this.onFailure(cause));
  }

  private onFailure(cause: unknown): void {
    const message = `${this.option} failed: ${cause instanceof Error ? cause.message : String(cause)}`;
    this.lastFailure = isConclaveError(cause) ? cause : new UnavailableError(message, { cause });
    this.running -= 1;
    if (this.running === 0) this.reject(this.lastFailure);
  }
}
