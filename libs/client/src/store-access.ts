import { type BackoffOptions } from './base/backoff.js';
import { type Host } from './base/host.js';
import { KeyNamespace } from './base/key-range.js';
import { type KvStore } from './base/kv-store.js';
import { type Runtime } from './base/runtime.js';
import { type Stop } from './base/stop.js';
import { Kv } from './kv/kv.js';
import { ClientLeases } from './lease/client-leases.js';
import { Watches } from './watch/watches.js';

/**
 * Keys, watches and leases of a store. If the host has a `hold`, calls that somebody waits for keep the
 * process running.
 */
export class StoreAccess {
  /** These names are relative to the client's key prefix. */
  readonly kv: Kv;
  readonly watches: Watches;
  readonly leases: ClientLeases;
  readonly replaced$: KvStore['replaced$'];
  /** These names are the full names of the keys in the store. */
  readonly absolute: { readonly kv: Kv; readonly watches: Watches };

  constructor(
    store: KvStore,
    runtime: Runtime,
    backoff: BackoffOptions,
    keyPrefix: string,
    host: Host,
    closed: Stop,
  ) {
    const names = new KeyNamespace(keyPrefix);
    const absolute = new KeyNamespace('');
    this.kv = new Kv(store, names);
    this.watches = new Watches(store, names, runtime, backoff, host, closed);
    this.leases = new ClientLeases(store, names, runtime.clock, host);
    this.replaced$ = store.replaced$;
    this.absolute = {
      kv: new Kv(store, absolute),
      watches: new Watches(store, absolute, runtime, backoff, host, closed),
    };
  }
}
