import { abortable, pauseWithoutStalls } from '../../base/cancellation.js';
import { type Duration, durationMs } from '../../base/duration.js';
import { withoutExitAsync } from '../../base/exit-guard.js';
import { type Clock } from '../../base/runtime.js';
import { Stop } from '../../base/stop.js';
import { type ConfigValidator, type ValidationContext } from '../model/config-validator.js';
import { type DocumentView } from '../model/document-view.js';
import { messageOf } from '../model/error-message.js';
import { type KnownSecrets } from '../model/known-secrets.js';
import { redactMessages } from '../model/redaction.js';
import { type ApplicationPhase } from '../../base/application-phase.js';

export interface ValidatorOptions {
  /** A validator that takes longer rejects the release; default 30 s. */
  readonly timeout?: Duration;
  /**
   * Set it to false if the validator does not check the application's own rules. It can still reject a release, but
   * preflight does not report `passed` because of it. Default: true.
   */
  readonly countsAsCheck?: boolean;
}

interface Registered {
  readonly validate: ConfigValidator;
  readonly timeoutMs: number;
  readonly countsAsCheck: boolean;
}

/** The validators that the application has added. */
export class Validators {
  private readonly registered = new Set<Registered>();
  /** The validators that have not finished with a fallback. The start does not wait for them again. */
  private readonly overdue = new WeakSet<Registered>();

  constructor(
    private readonly clock: Clock,
    private readonly secrets: KnownSecrets,
    private readonly phase: Pick<ApplicationPhase, 'current'>,
  ) {}

  get count(): number {
    return this.registered.size;
  }

  get checkCount(): number {
    return [...this.registered].filter(({ countsAsCheck }) => countsAsCheck).length;
  }

  /** Returns a function that removes the validator. @throws InvalidArgumentError for a malformed timeout. */
  add(validate: ConfigValidator, { timeout = '30s', countsAsCheck = true }: ValidatorOptions): () => void {
    const entry = { validate, timeoutMs: durationMs(timeout, 'timeout'), countsAsCheck };
    this.registered.add(entry);
    return () => void this.registered.delete(entry);
  }

  /**
   * The violations of all validators, without secrets. Never rejects. In an application that is stopping, a validator can
   * fail because its database has closed. The result then never comes, so the release is neither applied nor rejected.
   *
   * @param fallbackMs set for a fallback. Only violations that are returned within this time reject it, because a start
   * must not need a validator's database.
   */
  async run(
    views: readonly DocumentView[],
    context: ValidationContext,
    fallbackMs?: number,
  ): Promise<readonly string[]> {
    this.secrets.remember(views, 'candidate');
    const results = await Promise.all(
      [...this.registered].map((one) => this.runOne(one, views, context, fallbackMs)),
    );
    const violations = results.flat();
    return violations.length > 0 && this.phase.current === 'stopping'
      ? new Promise(() => undefined)
      : violations;
  }

  /** Overlapping calls may have displaced these views from the history. */
  private secretsFor(views: readonly DocumentView[]): KnownSecrets['all'] {
    this.secrets.remember(views, 'candidate');
    return this.secrets.all;
  }

  private async runOne(
    registered: Registered,
    views: readonly DocumentView[],
    { purpose, signal: outer }: ValidationContext,
    fallbackMs: number | undefined,
  ): Promise<readonly string[]> {
    const { validate, timeoutMs } = registered;
    const limit = new AbortController();
    const abort = (): void => limit.abort();
    const timer = this.clock.setTimer(timeoutMs, abort);
    const finished = new Stop();
    const onOverdue = (): void => {
      this.overdue.add(registered);
      abort();
    };
    if (fallbackMs !== undefined)
      pauseWithoutStalls(this.clock, this.overdue.has(registered) ? 1 : fallbackMs, finished).then(
        onOverdue,
        () => undefined,
      );
    outer.addEventListener('abort', abort);
    const { signal } = limit;
    try {
      const documents = new Map(views.map((view) => [view.namespace, view]));
      const result: unknown = await abortable(
        withoutExitAsync(() => validate(documents, { purpose, signal })),
        signal,
      );
      this.overdue.delete(registered);
      if (Array.isArray(result)) return redactMessages(result.map(String), this.secretsFor(views), views);
      if (fallbackMs !== undefined) return [];
      return ['the validator must return a list of violations, which is empty for valid documents'];
    } catch (error) {
      if (fallbackMs !== undefined) return [];
      if (signal.aborted) return [`the validator did not finish within ${timeoutMs} ms`];
      return redactMessages([messageOf(error)], this.secretsFor(views), views);
    } finally {
      timer.cancel();
      finished.abort();
      outer.removeEventListener('abort', abort);
    }
  }
}
