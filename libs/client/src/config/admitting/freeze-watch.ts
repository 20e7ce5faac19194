import { firstValueFrom, type Observable, Subject, takeUntil, throwIfEmpty } from 'rxjs';
import { type Backoff } from '../../base/backoff.js';
import { abortable, pause } from '../../base/cancellation.js';
import { asConclaveError } from '../../base/error-mapping.js';
import { ClosedError, UnavailableError } from '../../base/errors.js';
import { type Freeze, FreezeDetector } from '../../base/freeze-detector.js';
import { type Clock } from '../../base/runtime.js';
import { type ConfigReader } from './config-reader.js';
import { type ConfigFreshness } from '../model/document-view.js';
import { type TrackedNamespace } from '../receiving/tracked-namespace.js';

/** The extra wait after an error that a quick retry cannot fix. */
const slowRetryMs = 5_000;

/**
 * Notices that the process was frozen, as a serverless runtime or a sleeping machine does it. Its watches still look
 * open then, although releases may have been missed, so it reads all namespaces again.
 */
export class FreezeWatch {
  private readonly changes = new Subject<void>();
  /** Hot. Emits when {@link freshness} may have changed. */
  readonly changes$: Observable<void> = this.changes.asObservable();
  private readonly detector: FreezeDetector;
  /** Set from a freeze until the store has confirmed every namespace. */
  private doubt: { readonly stale: ConfigFreshness; readonly attempt: AbortController } | undefined;

  constructor(
    private readonly context: { readonly clock: Clock; readonly newBackoff: () => Backoff },
    private readonly reader: Pick<ConfigReader, 'all' | 'asked' | 'news$'>,
  ) {
    this.detector = new FreezeDetector(context.clock, (freeze) => this.onFreeze(freeze));
  }

  /** Corrects the freshness of a watch. The application may run before any timer does, so this checks the clock. */
  freshness(watched: ConfigFreshness): ConfigFreshness {
    this.detector.check();
    return watched.kind === 'live' ? (this.doubt?.stale ?? watched) : watched;
  }

  close(): void {
    this.detector.stop();
    this.doubt?.attempt.abort();
    this.changes.complete();
  }

  private onFreeze({ since, gapMs }: Freeze): void {
    this.doubt?.attempt.abort();
    const error = new UnavailableError(
      `the process was frozen for up to ${Math.round(gapMs / 1_000)} s, and the store has not confirmed the configuration yet`,
    );
    this.doubt = { stale: { kind: 'stale', since, error }, attempt: new AbortController() };
    // It rejects only after another freeze, or when the client closes.
    this.confirmAll(this.doubt.attempt.signal).catch(() => undefined);
  }

  private async confirmAll(signal: AbortSignal): Promise<void> {
    // The caller may be a subscriber.
    await Promise.resolve();
    this.changes.next();
    await Promise.all(this.reader.all.map((tracked) => this.confirm(tracked, signal)));
    while (this.reader.asked.some(({ isValidating }) => isValidating)) await this.news(signal);
    signal.throwIfAborted();
    this.doubt = undefined;
    this.changes.next();
  }

  private async confirm(tracked: TrackedNamespace, signal: AbortSignal): Promise<void> {
    // Its first state has yet to arrive.
    if (tracked.live === undefined) return;
    const revision = await this.readAgain(tracked, signal);
    while (tracked.failure === undefined && (tracked.live?.revision ?? 0n) < revision)
      await this.news(signal);
  }

  /** A namespace whose watch has failed is stale anyway. */
  private async readAgain(tracked: TrackedNamespace, signal: AbortSignal): Promise<bigint> {
    const backoff = this.context.newBackoff();
    while (tracked.failure === undefined && tracked.feed !== undefined) {
      try {
        return await abortable(tracked.feed.readNewest(), signal);
      } catch (error) {
        if (signal.aborted) throw error;
        await pause(
          this.context.clock,
          (asConclaveError(error).retryable ? 0 : slowRetryMs) + backoff.next(),
          signal,
        );
      }
    }
    return 0n;
  }

  private async news(signal: AbortSignal): Promise<void> {
    await abortable(firstValueFrom(this.reader.news$), signal);
  }
}

/** Waits for the first emission. @throws UnavailableError, CancelledError, ClosedError (rejects). */
export async function firstWithin(
  live$: Observable<unknown>,
  clock: Clock,
  timeoutMs: number,
  signal?: AbortSignal,
): Promise<void> {
  const done = new Subject<void>();
  const timer = clock.setTimer(timeoutMs, () =>
    done.error(
      new UnavailableError(
        `the store did not confirm the configuration within ${timeoutMs} ms; the last known values stay in use`,
      ),
    ),
  );
  try {
    const first = firstValueFrom(
      live$.pipe(
        takeUntil(done),
        throwIfEmpty(() => new ClosedError()),
      ),
    );
    await abortable(first, signal);
  } finally {
    timer.cancel();
    done.next();
  }
}
