import { asConclaveError } from '../base/error-mapping.js';
import { ConclaveError } from '../base/errors.js';
import { type InternalCallOptions, repeatable } from '../base/kv-store.js';
import { op } from '../kv/operations.js';
import { type TxnBuilder, type TxnResult } from '../kv/txn.js';
import { type ClaimKey, type ClaimKeys } from './claim-keys.js';

/**
 * With several requests in flight, the client and the members work at the same time. Nested operations also count
 * toward the store's limit of 128.
 */
const writesMax = 25;

interface Write {
  readonly key: ClaimKey;
  readonly txn: TxnBuilder;
  resolve(result: TxnResult | Promise<TxnResult>): void;
  reject(error: unknown): void;
}

/** A full store rejects a request with a put, and must still let claims go. */
export interface SessionWrites {
  readonly puts: CombinedWrites;
  readonly deletes: CombinedWrites;
}

/**
 * Sends the writes that a session's claims make at the same moment as one transaction of nested ones. Nothing waits
 * longer than a microtask for that.
 *
 * Invariant: no two writes of a request share a queue. They get the same revision, so both claims would be first.
 */
export class CombinedWrites {
  private waiting: Write[] = [];
  private countMax = writesMax;

  /** @param timeoutMs the time limit of a request that starts now. Default: the client's. */
  constructor(
    private readonly newTxn: () => TxnBuilder,
    private readonly timeoutMs?: () => number,
  ) {}

  /** As `txn.commit()`. The transaction may only touch the queues of `keys`, and must be safe to repeat. */
  commit(keys: ClaimKeys, txn: TxnBuilder): Promise<TxnResult> {
    // Readers recognize the keys of one claim by their common revision, so such a claim shares it with no other.
    if (keys.length > 1) return this.send(txn);
    return new Promise((resolve, reject) => {
      if (this.waiting.push({ key: keys[0], txn, resolve, reject }) === 1)
        void Promise.resolve().then(() => this.flush());
    });
  }

  private flush(): void {
    const { waiting } = this;
    this.waiting = [];
    let request: Write[] = [];
    for (const write of waiting) {
      if (request.length === this.countMax || request.some((other) => shareQueue(write.key, other.key))) {
        this.sendTogether(request);
        request = [];
      }
      request.push(write);
    }
    this.sendTogether(request);
  }

  private sendTogether(writes: readonly Write[]): void {
    if (writes.length === 1) return this.sendSingly(writes);
    this.send(this.newTxn().do(...writes.map(({ txn }) => op.txn(txn)))).then(
      (result) => writes.forEach((write, at) => settle(write, result, at)),
      (error: unknown) => this.onFailure(writes, asConclaveError(error)),
    );
  }

  /** One denied name fails the whole request, so only single requests can tell which write was rejected. */
  private onFailure(writes: readonly Write[], error: ConclaveError): void {
    if (error.reason === 'TooManyOps') this.countMax = Math.max(1, writes.length >> 1);
    if (error.code !== 'maybe-applied' && !error.retryable) return this.sendSingly(writes);
    for (const write of writes) write.reject(error);
  }

  private sendSingly(writes: readonly Write[]): void {
    for (const write of writes) write.resolve(this.send(write.txn));
  }

  private send(txn: TxnBuilder): Promise<TxnResult> {
    const options: InternalCallOptions =
      this.timeoutMs === undefined
        ? { [repeatable]: true }
        : { [repeatable]: true, timeoutMs: this.timeoutMs() };
    return txn.commit(options);
  }
}

function settle(write: Write, { revision, clusterId, results }: TxnResult, at: number): void {
  const own = results[at];
  if (own?.kind === 'txn')
    write.resolve({ succeeded: own.succeeded, results: own.results, revision, clusterId });
  else
    write.reject(new ConclaveError('server', 'the response lacks the result of a nested transaction', false));
}

/** The prefix `a/` also covers the queue `a/b/`, and a migration merges the queues of one name in two scopes. */
function shareQueue(a: ClaimKey, b: ClaimKey): boolean {
  if (a.name === b.name || a.prefix === b.prefix) return true;
  const [short, long] = a.prefix.length < b.prefix.length ? [a.prefix, b.prefix] : [b.prefix, a.prefix];
  return short.length < long.length && long.startsWith(short);
}
