import { type ClientWarning, type ConclaveClient, type NamespaceStatus } from '@conclave/client';
import { describeFailure } from '../operator/failures.js';
import { type Terminal } from '../terminal.js';

/** Turns the SDK's warnings and statuses into messages for the operator of `conclave run`. */
export class Diagnostics {
  private statuses: ReadonlyMap<string, NamespaceStatus> = new Map();
  /** Why the store could not be read, such as invalid credentials. */
  private cause: string | undefined;
  private violations = '';
  private hasRejected = false;
  private hasWarnedOfCache = false;

  constructor(private readonly terminal: Terminal) {}

  observe(client: ConclaveClient): void {
    client.connection$.subscribe((state) => {
      if (state.kind === 'connected') this.cause = undefined;
      else if ('lastError' in state && state.lastError) this.cause = describeFailure(state.lastError);
    });
    client.config.status$.subscribe((statuses) => {
      this.statuses = statuses;
      for (const { state, error } of statuses.values()) if (state === 'loading' && error) this.cause = error;
    });
  }

  /** The SDK hides a violation that merely resembles a secret. These contain none, so the log can show them. */
  remember(violations: readonly string[]): readonly string[] {
    this.violations = violations.join('; ');
    return violations;
  }

  warn({ code, message }: ClientWarning): void {
    if (code === 'release-rejected') {
      this.hasRejected = true;
      // The SDK's wording promises a last good release, which a first start does not have.
      const text = message.replace(' keeps its last good release:', ' is rejected:');
      return this.log(
        text.replace(/the configuration is invalid \(the validator's.*/s, () => this.violations),
      );
    }
    if (code === 'cache-not-written') {
      if (this.hasWarnedOfCache) return;
      this.hasWarnedOfCache = true;
      return this.log(
        `warning: ${message}; the next start has no fallback; pass --cache-dir with a folder that this user can write to`,
      );
    }
    // After a rejection the SDK also uses the cache, although the store has responded.
    if (code === 'started-from-cache' && this.hasRejected) return;
    if (code === 'started-from-cache') return this.log(`warning: ${message}${this.causeSuffix()}`);
    if (code !== 'auth-not-enabled') this.log(`warning: ${message}`);
  }

  explainMissingStart(): string {
    const all = [...this.statuses];
    const unread = all.filter(([, { state }]) => state === 'loading').map(([name]) => `'${name}'`);
    if (unread.length === 0)
      return 'its configuration is rejected, and the cache has no other; correct the cause above';
    return `cannot read ${unread.join(', ')} from the store${this.causeSuffix()}, and the cache does not have it; check the endpoints, credentials and permissions`;
  }

  log(message: string): void {
    // The SDK's remedies name options that this command does not have.
    const text = message
      .replace('auth.username and auth.password, or', '--user or')
      .replace(', or set config.report to false', '');
    this.terminal.tell(`conclave run: ${text}`);
  }

  private causeSuffix(): string {
    return this.cause === undefined ? '' : ` (${this.cause})`;
  }
}
