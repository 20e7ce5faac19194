import { ConfigModelError, dataKeyIdsIn, decodeReaderKey, readerKeysPrefix } from '@conclave/config-model';
import { type Subscription } from 'rxjs';
import { asConclaveError } from '../../base/error-mapping.js';
import { type Clock, type Timer } from '../../base/runtime.js';
import { type Kv } from '../../kv/kv.js';
import { type Watches } from '../../watch/watches.js';
import { type ConfigSettings } from '../model/config-options.js';
import { type StoredRow, textOf } from './release-choice.js';
import { retriedWatch } from './retried-watch.js';
import { saveRetryMs } from './state-cache.js';

interface DataKeyDependencies {
  readonly kv: Kv;
  readonly watches: Watches;
  readonly clock: Clock;
}

/**
 * Follows the data keys that the config center has wrapped for this app, and caches them still wrapped. It does
 * nothing without an app key.
 *
 * Invariant: a key is never forgotten, because a running or cached release may still need it.
 */
export class DataKeys {
  private readonly prefix: string;
  private readonly cacheId: readonly string[];
  private readonly rows = new Map<string, StoredRow>();
  private subscription: Subscription | undefined;
  private saving: Promise<void> = Promise.resolve();
  /** The number of consecutive saves that have failed. */
  private failures = 0;
  private retry: Timer | undefined;

  /** @param added is called when a key arrives that was missing. */
  constructor(
    private readonly context: DataKeyDependencies,
    private readonly settings: ConfigSettings,
    private readonly added: () => void,
  ) {
    this.prefix = readerKeysPrefix(settings);
    // The keys have their own state, because readers of the cached configuration warn about rows that are no releases.
    this.cacheId = ['keys', settings.env, settings.app];
  }

  /** Resolves when the cached keys are available. Never rejects. */
  async start(): Promise<void> {
    if (!this.settings.secretKeys.hasAppKey) return;
    this.saving = this.loadCached();
    const { watches, clock } = this.context;
    const signals$ = watches.open(this.prefix, { prefix: true, initial: true });
    // `fetch` reports a denied read as a missing key, with the release that needs it.
    this.subscription = retriedWatch(signals$, clock).subscribe((signal) => {
      if (signal.kind === 'batch') this.receive(signal.batch.changes.filter((one) => one.type === 'put'));
    });
    await this.saving;
  }

  /** True when the text needs a data key that the store may have. */
  lacks(text: string): boolean {
    const { secretKeys } = this.settings;
    return secretKeys.hasAppKey && dataKeyIdsIn(text).some((id) => !secretKeys.has(id));
  }

  /**
   * Reads the keys directly. They are written before their release, but its watch can be faster than theirs.
   *
   * @throws ConclaveError (rejects) when a retry may help.
   */
  async fetch(signal: AbortSignal): Promise<void> {
    try {
      this.receive((await this.context.kv.range(this.prefix, { prefix: true, signal })).entries);
    } catch (error) {
      const { code, message } = asConclaveError(error);
      if (code !== 'unauthorized') throw error;
      this.settings.warn({
        code: 'release-rejected',
        message: `the data keys cannot be read (${message}); grant this client read permission for the prefix ${this.prefix}`,
      });
    }
  }

  /** Resolves when the known keys are in the cache. */
  saved(): Promise<void> {
    return this.saving;
  }

  async close(): Promise<void> {
    this.subscription?.unsubscribe();
    await this.saving;
    if (this.failures > 0) await this.saveNext();
    this.retry?.cancel();
  }

  private receive(rows: readonly StoredRow[]): void {
    if (rows.length === 0) return;
    const known = rows.filter(({ key }) => this.isKnown(key)).length;
    const usable = rows.filter((row) => this.unwrap(row));
    for (const { key, value, modRevision } of usable) this.rows.set(key, { key, value, modRevision });
    if (usable.length > 0) void this.saveNext();
    if (rows.filter(({ key }) => this.isKnown(key)).length > known) this.added();
  }

  private isKnown(key: string): boolean {
    return this.settings.secretKeys.has(key.slice(this.prefix.length));
  }

  private unwrap({ key, value }: StoredRow): boolean {
    const { secretKeys, env } = this.settings;
    try {
      return secretKeys.unwrap(env, key.slice(this.prefix.length), decodeReaderKey(textOf(value)));
    } catch (error) {
      if (error instanceof ConfigModelError) return false;
      throw error;
    }
  }

  private async loadCached(): Promise<void> {
    const state = await this.settings.cache?.load(this.cacheId).catch(() => undefined);
    for (const row of state?.entries ?? []) {
      if (this.unwrap(row) && !this.rows.has(row.key)) this.rows.set(row.key, row);
    }
  }

  private saveNext(): Promise<void> {
    this.saving = this.saving.then(() => this.save());
    return this.saving;
  }

  /** Retries a failure, because the cached releases cannot start a process without their keys. */
  private async save(): Promise<void> {
    const { cache, warn } = this.settings;
    this.retry?.cancel();
    // Key IDs are random, so these rows need no cluster ID to tell stores apart.
    const state = { clusterId: 0n, revision: 0n, savedAt: this.context.clock.wall() };
    try {
      await cache?.save(this.cacheId, { ...state, entries: [...this.rows.values()] });
      this.failures = 0;
    } catch (error) {
      const message = `the data keys could not be cached: ${asConclaveError(error).message}`;
      if (this.failures === 0) warn({ code: 'cache-not-written', message });
      this.failures += 1;
      this.retry = this.context.clock.setTimer(saveRetryMs(this.failures), () => void this.saveNext());
    }
  }
}
