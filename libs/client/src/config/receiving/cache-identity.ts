import { currentKey } from '@conclave/config-model';
import { etcdserverpb as pb } from '@conclave/protocol';
import { Buffer } from 'node:buffer';
import { type Subscription } from 'rxjs';
import { pause, pauseWithoutStalls } from '../../base/cancellation.js';
import { asConclaveError } from '../../base/error-mapping.js';
import { Stop } from '../../base/stop.js';
import { type ConfigSettings } from '../model/config-options.js';
import { retryFailedMs, type WatchDependencies } from './namespace-watches.js';
import { type StateCache } from './state-cache.js';

type Dependencies = Pick<WatchDependencies, 'clock' | 'newBackoff' | 'store'>;

/** How long `close` waits for the cluster id. Without it nothing can be cached. */
const closeWaitsMs = 1_000;

/** Gives the cache the id of the cluster that its rows come from. */
export class CacheIdentity {
  private identified: Promise<void> = Promise.resolve();
  private replaced: Subscription | undefined;

  constructor(
    private readonly context: Dependencies,
    private readonly settings: Pick<ConfigSettings, 'app' | 'env'>,
    private readonly cache: StateCache,
  ) {}

  get isMissing(): boolean {
    return this.cache.awaitsIdentity;
  }

  start(signal: AbortSignal): void {
    this.replaced = this.context.store.replaced$.subscribe(({ clusterId }) => this.cache.identify(clusterId));
    // `identify` retries until the signal aborts, so this rejection means nothing else.
    this.identified = this.identify(signal).catch(() => undefined);
  }

  /** Waits for the id, for a bounded time. */
  async wait(limitMs = closeWaitsMs): Promise<void> {
    const known = new Stop();
    void this.identified.then(() => known.abort());
    await pauseWithoutStalls(this.context.clock, limitMs, known).catch(() => undefined);
  }

  close(): void {
    this.replaced?.unsubscribe();
  }

  /** Reads the cluster id, which watches do not deliver. */
  private async identify(signal: AbortSignal): Promise<void> {
    const { store, clock } = this.context;
    const { env, app } = this.settings;
    const key = Buffer.from(currentKey({ env, app, namespace: app }));
    const backoff = this.context.newBackoff();
    for (;;) {
      try {
        const { header } = await store.range(pb.RangeRequest.create({ key, count_only: true }), { signal });
        return this.cache.identify(header?.cluster_id ?? 0n);
      } catch (error) {
        if (signal.aborted) throw error;
        await pause(clock, asConclaveError(error).retryable ? backoff.next() : retryFailedMs, signal);
      }
    }
  }
}
