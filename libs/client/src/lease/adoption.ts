import { type etcdserverpb as pb } from '@conclave/protocol';
import { cancellationOf } from '../base/cancellation.js';
import { type LeaseId } from '../base/entry.js';
import { type ConclaveError, TimeoutError } from '../base/errors.js';
import { type CallOptions, type KvStore, type RequestStream } from '../base/kv-store.js';
import { type Clock, type Timer } from '../base/runtime.js';

const defaultTimeoutMs = 5_000;
/** The pause before a stream that was reset is opened again, in milliseconds. */
const retryMs = 100;

/**
 * Renews a lease once and returns its TTL in seconds. A result of 0 or less means that the lease does not
 * exist. Renewing twice does no harm, so after a proxy or a restarting member has reset the stream, another
 * one is opened.
 *
 * @throws TimeoutError when no answer came in time, with the last reset as its cause; CancelledError when the
 * signal aborted; the error of the stream when another one would not help (rejects).
 */
export function readTtl(store: KvStore, clock: Clock, id: LeaseId, options: CallOptions): Promise<bigint> {
  const { signal, timeoutMs = defaultTimeoutMs } = options;
  return new Promise<bigint>((resolve, reject) => {
    if (signal?.aborted === true) return reject(cancellationOf(signal));
    let stream: RequestStream<pb.LeaseKeepAliveRequest> | undefined;
    let retry: Timer | undefined;
    let reset: ConclaveError | undefined;
    const end = (settle: () => void): void => {
      late.cancel();
      retry?.cancel();
      signal?.removeEventListener('abort', onAbort);
      stream?.cancel();
      settle();
    };
    const ask = (): void => {
      stream = store.leaseKeepAlive({
        next: (answer) => {
          if (answer.ID === id) end(() => resolve(answer.TTL));
        },
        error: (error) => {
          if (!error.retryable) return end(() => reject(error));
          reset = error;
          retry = clock.setTimer(retryMs, ask, true);
        },
      });
      stream.send({ ID: id });
    };
    const onTimeout = (): void => {
      const message = `the renewal of lease ${id.toString(16)} got no response within ${timeoutMs} ms`;
      end(() => reject(new TimeoutError(message, { cause: reset })));
    };
    const onAbort = (): void => end(() => signal !== undefined && reject(cancellationOf(signal)));
    const late = clock.setTimer(timeoutMs, onTimeout, true);
    signal?.addEventListener('abort', onAbort, { once: true });
    ask();
  });
}
