import { type ClientWarning, type ConclaveClient, type NamespaceStatus } from '@conclave/client';
import { encodeSegment } from '@conclave/config-model';
import { describeFailure } from '../operator/failures.js';
import { type Terminal } from '../terminal.js';

/** Turns the SDK's warnings and statuses into messages for the operator of `conclave run`. */
export class Diagnostics {
  private statuses: ReadonlyMap<string, NamespaceStatus> = new Map();
  /** Why the store could not be read, such as invalid credentials. */
  private cause: string | undefined;
  private violations = '';
  private hasWarnedOfCache = false;

  constructor(
    private readonly terminal: Terminal,
    private readonly urlToken?: string,
  ) {}

  /** An app token is named `app@env/suffix`. It can have permissions elsewhere, so a mismatch is only a warning. */
  checkTokenEnv(env: string, userFlag: string | undefined): void {
    const { CONCLAVE_USER: user, CONCLAVE_TOKEN: token = '' } = this.terminal.environment;
    const [, tokenEnv] =
      /^[^@:/]+@([^@:/]+)\/[^:]+(?::|$)/.exec((userFlag ?? this.urlToken ?? user) || token) ?? [];
    if (tokenEnv === undefined || tokenEnv === encodeSegment(env)) return;
    this.log(
      `warning: the token is for the environment '${tokenEnv}', but this command reads '${env}'; pass --env ${tokenEnv}, or use another token`,
    );
  }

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
      // The SDK's wording promises a last good release, which a first start does not have.
      const text = message.replace(' keeps its last good release:', ' is rejected:');
      const shown = text.replace(/the configuration is invalid \(the validator's.*/s, () => this.violations);
      // A namespace without a release has nothing to reject.
      const isMissing = this.violations.startsWith('nothing is released') && shown.includes(this.violations);
      return this.log(isMissing ? this.violations : shown);
    }
    if (code === 'cache-not-written') {
      if (this.hasWarnedOfCache) return;
      this.hasWarnedOfCache = true;
      return this.log(
        `warning: ${message}; the next start has no fallback; pass --cache-dir with a folder that this user can write to`,
      );
    }
    if (code === 'started-from-cache') return this.log(`warning: ${message}${this.cacheSuffix(message)}`);
    if (code !== 'auth-not-enabled') this.log(`warning: ${message}`);
  }

  explainMissingStart(): string {
    const all = [...this.statuses];
    const unread = all.filter(([, { state }]) => state === 'loading').map(([name]) => `'${name}'`);
    if (unread.length === 0) return 'no usable configuration is available; correct the cause above';
    return `cannot read ${unread.join(', ')} from the store${this.causeSuffix()}, and the cache does not have it; check the endpoints, credentials and permissions`;
  }

  log(message: string): void {
    // The SDK's remedies name options that this command does not have.
    const text = message
      .replace('auth.username and auth.password, or', '--user or')
      .replace('pass `auth` to createClient, or set', 'pass --user or set')
      .replace('fileCache({ directory })', '--cache-dir')
      .replace(', or set config.report to false', '');
    this.terminal.tell(`conclave run: ${text}`);
  }

  private cacheSuffix(message: string): string {
    if (message.startsWith('the store did not respond')) return this.causeSuffix();
    return message.startsWith('access to')
      ? `; no release is applied until access is granted; check ${this.urlToken === undefined ? 'CONCLAVE_TOKEN' : 'CONCLAVE_URL'} and --env`
      : '';
  }

  private causeSuffix(): string {
    return this.cause === undefined ? '' : ` (${this.cause})`;
  }
}
