import { type Observable, Subject, type Subscription } from 'rxjs';
import { pauseWithoutStalls } from '../../base/cancellation.js';
import { Stop } from '../../base/stop.js';
import { type ConclaveError, ConfigUnavailableError } from '../../base/errors.js';
import { type StateView } from '../../watch/state.js';
import { type ConfigFreshness, type DocumentView } from '../model/document-view.js';
import { plainDocument } from './plain-keys.js';
import { type KeysDependencies, retriedKeys } from './retried-keys.js';

/** Reads the plain keys of one prefix for all config classes that use it. */
export class PlainClassSource {
  private newest: DocumentView | undefined;
  private error: ConclaveError | undefined;
  private readonly subscription: Subscription;
  private readonly retries = new Subject<void>();
  private waiting = new Stop();

  constructor(
    private readonly prefix: string,
    states$: Observable<StateView<Uint8Array>>,
    private readonly context: KeysDependencies,
    changed: (view: DocumentView) => void,
  ) {
    const failed = (error: ConclaveError): void => {
      this.error = error;
      this.waiting.abort();
    };
    const retried$ = retriedKeys(states$, context, { keys: prefix, failed, retries$: this.retries });
    this.subscription = retried$.subscribe((state) => {
      this.error = undefined;
      this.newest = plainDocument(prefix, state);
      this.waiting.abort();
      changed(this.newest);
    });
  }

  get freshness(): ConfigFreshness {
    if (this.newest !== undefined && this.error === undefined) return this.newest.freshness;
    const error =
      this.error ?? new ConfigUnavailableError(`the keys under '${this.prefix}' have not been read yet`);
    return { kind: 'stale', since: this.context.clock.wall(), error };
  }

  /** The first state of the keys, or undefined when they could not be read in time. */
  async first(withinMs: number): Promise<DocumentView | undefined> {
    if (this.newest !== undefined || this.subscription.closed) return this.newest;
    if (this.waiting.aborted) {
      this.waiting = new Stop();
      this.retries.next();
    }
    await pauseWithoutStalls(this.context.clock, withinMs, this.waiting).catch(() => undefined);
    return this.newest;
  }

  /** A document without keys, for a class that starts with its defaults. */
  empty(): DocumentView {
    return plainDocument(this.prefix, { entries: new Map(), revision: 0n, freshness: this.freshness });
  }

  close(): void {
    this.subscription.unsubscribe();
    this.waiting.abort();
  }
}
