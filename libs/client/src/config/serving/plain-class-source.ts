import { type Observable, type Subscription } from 'rxjs';
import { pauseWithoutStalls } from '../../base/cancellation.js';
import { Stop } from '../../base/stop.js';
import { asConclaveError } from '../../base/error-mapping.js';
import { type ConclaveError, ConfigUnavailableError } from '../../base/errors.js';
import { type Clock } from '../../base/runtime.js';
import { type StateView } from '../../watch/state.js';
import { type ConfigFreshness, type DocumentView } from '../model/document-view.js';
import { plainDocument } from './plain-keys.js';

/** Reads the plain keys of one prefix for all config classes that use it. */
export class PlainClassSource {
  private newest: DocumentView | undefined;
  private error: ConclaveError | undefined;
  private readonly subscription: Subscription;
  private readonly waiting = new Stop();

  constructor(
    private readonly prefix: string,
    states$: Observable<StateView<Uint8Array>>,
    private readonly clock: Clock,
    changed: (view: DocumentView) => void,
  ) {
    this.subscription = states$.subscribe({
      next: (state) => {
        this.newest = plainDocument(prefix, state);
        this.waiting.abort();
        changed(this.newest);
      },
      error: (error: unknown) => {
        this.error = asConclaveError(error);
        this.waiting.abort();
      },
    });
  }

  get freshness(): ConfigFreshness {
    if (this.newest !== undefined && this.error === undefined) return this.newest.freshness;
    const error =
      this.error ?? new ConfigUnavailableError(`the keys under '${this.prefix}' have not been read yet`);
    return { kind: 'stale', since: this.clock.wall(), error };
  }

  /** The first state of the keys, or undefined when they could not be read in time. */
  async first(withinMs: number): Promise<DocumentView | undefined> {
    if (this.waiting.aborted) return this.newest;
    await pauseWithoutStalls(this.clock, withinMs, this.waiting).catch(() => undefined);
    return this.newest;
  }

  close(): void {
    this.subscription.unsubscribe();
    this.waiting.abort();
  }
}
