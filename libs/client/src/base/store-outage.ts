import { type Observable } from 'rxjs';
import { type ConnectionState } from './connection-state.js';
import { TlsError, UnavailableError } from './errors.js';
import { type ConnectionWarning } from './host.js';
import { type Clock, dateAt, type Timer } from './runtime.js';

export interface OutageSources {
  readonly connection$: Observable<ConnectionState>;
  readonly endpoints$: Observable<readonly string[]>;
  readonly clock: Clock;
  readonly warn: (warning: ConnectionWarning) => void;
}

/** A first connection that succeeds this soon after a failed round of attempts is no outage. */
const graceMs = 1_000;
/** After a lost connection no other member has failed yet, and many clients may be waiting for their TLS handshakes. */
const reconnectGraceMs = 3_000;

/**
 * Tracks whether any member can be reached, and describes an outage in a readable message. It warns once per outage.
 *
 * Invariants: `since` is set from the moment at which a connection, or the first round of attempts, fails, until there
 * is a connection again. `isLong` is true when the outage was reported.
 */
export class StoreOutage {
  private since: number | undefined;
  private isLong = false;
  private lastError: Error | undefined;
  private endpoints: readonly string[] = [];
  private timer: Timer | undefined;
  private readonly listeners = new Set<() => void>();

  constructor(private readonly sources: OutageSources) {
    sources.endpoints$.subscribe((endpoints) => (this.endpoints = endpoints));
    sources.connection$.subscribe((state) => this.onState(state));
  }

  /**
   * The error that a call would fail with now. Undefined while the store is reachable, and before the first attempt.
   */
  error(): UnavailableError | undefined {
    if (this.since === undefined) return undefined;
    const { lastError: cause, endpoints } = this;
    const members = endpoints.length === 0 ? 'no endpoint is known' : endpoints.join(', ');
    const since = dateAt(this.since).toISOString();
    const message = `the store has been unreachable since ${since} (${members}): ${cause?.message ?? 'no response'}`;
    return new UnavailableError(message, { cause });
  }

  /** Calls back once the outage has lasted longer than a failover takes. The returned function unsubscribes. */
  whenAway(callback: () => void): () => void {
    if (this.isLong) callback();
    else this.listeners.add(callback);
    return () => void this.listeners.delete(callback);
  }

  private onState(state: ConnectionState): void {
    if (state.kind === 'suspended') this.begin(state.since, state.lastError, reconnectGraceMs);
    // During the very first attempt there is no error yet, so nothing is known about the store.
    else if (state.kind === 'connecting' && state.lastError !== undefined)
      this.begin(this.since ?? this.sources.clock.wall(), state.lastError, graceMs);
    else if (state.kind !== 'connecting') this.end();
  }

  private begin(since: number, error: Error, delayMs: number): void {
    this.lastError = error;
    if (this.since !== undefined) return;
    this.since = since;
    this.timer = this.sources.clock.setTimer(delayMs, () => this.tell());
  }

  private end(): void {
    this.since = undefined;
    this.isLong = false;
    this.timer?.cancel();
  }

  private tell(): void {
    this.isLong = true;
    for (const listener of [...this.listeners]) listener();
    this.listeners.clear();
    const message = this.error()?.message;
    // The warning about the certificate was already given, with its remedy.
    if (message === undefined || this.lastError instanceof TlsError) return;
    this.sources.warn({ code: 'store-away', message: `${message}; retrying until it is reachable` });
  }
}
