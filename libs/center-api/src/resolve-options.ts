/** The clock with which a client resolves lost responses. */
export interface ResolveTimers {
  /** Milliseconds. */
  now(): number;
  /** Calls `callback` once after `ms`, and returns a function that cancels the call. */
  after(ms: number, callback: () => void): () => void;
}

export interface ResolveProgress {
  /**
   * `lost`: the client starts to request the outcome. `waiting`: the config center is unreachable; reported once.
   * `resending`: the write took no effect, or is safe to retry. `resolved`: the call settles with the real outcome.
   */
  readonly state: 'lost' | 'waiting' | 'resending' | 'resolved';
  readonly requestId: string;
  /** One line for a log. */
  readonly message: string;
}

/** Sends one request to the center at this URL. */
export type SendTo<T> = (url: string, signal: AbortSignal) => Promise<T>;

/** Selects one of a cluster's centers for each request. It must not send again after `unknown-outcome`. */
export interface Failover {
  send<T>(sendTo: SendTo<T>, signal?: AbortSignal): Promise<T>;
}

/** How a client finds out the outcome of a write whose response was lost. */
export interface ResolveOptions {
  /** How long to try after each lost response, in milliseconds; default 60 s, which outlasts a center's restart. */
  readonly timeoutMs?: number;
  readonly onProgress?: (progress: ResolveProgress) => void;
  /** Replaces the client's URL, so that another center can report the outcome and serve later requests. */
  readonly failover?: Failover;
  /** For tests; default: `Date.now` and `setTimeout`. */
  readonly timers?: ResolveTimers;
}
