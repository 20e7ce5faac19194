import { NEVER } from 'rxjs';
import { type ConclaveError } from '../base/errors.js';
import { type KvStore, type RequestStream, type StreamObserver } from '../base/kv-store.js';

/** A store whose calls and streams all fail at once. */
export function failingStore(failure: () => ConclaveError): KvStore {
  const call = (): Promise<never> => Promise.reject(failure());
  const stream = (observer: StreamObserver<never>): RequestStream<unknown> => {
    let isOpen = true;
    void Promise.resolve().then(() => isOpen && observer.error(failure()));
    return { send: () => undefined, cancel: () => void (isOpen = false) };
  };
  return {
    ...{ range: call, put: call, deleteRange: call, txn: call, compact: call },
    ...{ leaseGrant: call, leaseRevoke: call, leaseTimeToLive: call, leaseLeases: call },
    ...{ watch: stream, leaseKeepAlive: stream, replaced$: NEVER },
  };
}
