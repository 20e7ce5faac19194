import { type ConclaveClient, type ConclaveError } from '@conclave/client';
import { type etcdserverpb as pb, GrpcStatus, ProtocolError } from '@conclave/protocol';
import { requestProgress } from '../../apps/center/src/platform/store/request-receipts.js';
import { maybeApplied, toConclaveError } from '../../libs/client/src/base/error-mapping.js';
import { type KvStore } from '../../libs/client/src/base/kv-store.js';
import { TransportError } from '../../libs/client/src/base/transport.js';
import { type FakeWorld } from '../../libs/client/src/testing/fake-client.js';
import { type FakeStore } from '../../libs/client/src/memory/fake-store.js';
import { type Call, type Fault } from './faults.js';
import { type Injector } from './injector.js';

const read: Call = { kind: 'read', takesSpace: false };

/** The center's connection to the store. The faults are below the SDK, so they also reach leases and elections. */
export class FaultyConnection implements KvStore {
  readonly replaced$;
  /** The number of reads and watches that `deny` has made fail. */
  deniedReads = 0;
  /** While this is true, every request exceeds its deadline, as without quorum. */
  isUnreachable = false;
  private denies: 'reads' | 'watches' | undefined;
  private readonly watches = new Set<() => void>();

  constructor(
    private readonly store: FakeStore,
    private readonly injector: Injector,
  ) {
    this.replaced$ = store.replaced$;
  }

  /** Either denial also ends the open watches, so that their owners have to read and watch again. */
  deny(calls: 'reads' | 'watches' | undefined): void {
    this.denies = calls;
    if (calls !== undefined) for (const deny of [...this.watches]) deny();
  }

  range: KvStore['range'] = (...args) => this.pass(read, () => this.store.range(...args));
  txn: KvStore['txn'] = (...args) => this.pass(callOf(args[0]), () => this.store.txn(...args));
  put: KvStore['put'] = (...args) =>
    this.pass({ kind: 'transaction', takesSpace: true }, () => this.store.put(...args));
  deleteRange: KvStore['deleteRange'] = (...args) =>
    this.pass({ kind: 'transaction', takesSpace: false }, () => this.store.deleteRange(...args));
  compact: KvStore['compact'] = (...args) =>
    this.pass({ kind: 'transaction', takesSpace: false }, () => this.store.compact(...args));
  leaseGrant: KvStore['leaseGrant'] = (...args) =>
    this.pass({ kind: 'lease grant', takesSpace: true }, () => this.store.leaseGrant(...args));
  leaseRevoke: KvStore['leaseRevoke'] = (...args) =>
    this.pass({ kind: 'lease revocation', takesSpace: false }, () => this.store.leaseRevoke(...args));
  leaseTimeToLive: KvStore['leaseTimeToLive'] = (...args) =>
    this.pass(read, () => this.store.leaseTimeToLive(...args));
  leaseLeases: KvStore['leaseLeases'] = (...args) => this.pass(read, () => this.store.leaseLeases(...args));
  leaseKeepAlive: KvStore['leaseKeepAlive'] = (observer) => this.store.leaseKeepAlive(observer);

  watch: KvStore['watch'] = (observer) => {
    const stream = this.store.watch(observer);
    const cancel = (): void => {
      this.watches.delete(deny);
      stream.cancel();
    };
    const deny = (): void => {
      if (!this.watches.has(deny)) return;
      cancel();
      this.deniedReads += 1;
      observer.error(errorOf(read, 'PermissionDenied'));
    };
    this.watches.add(deny);
    if (this.denies !== undefined) queueMicrotask(deny);
    return { send: (request) => stream.send(request), cancel };
  };

  private pass<T>(call: Call, send: () => Promise<T>): Promise<T> {
    if (this.isUnreachable) return Promise.reject(errorOf(call, 'lost request'));
    if (call === read && this.denies === 'reads') {
      this.deniedReads += 1;
      return Promise.reject(errorOf(call, 'PermissionDenied'));
    }
    // A real store's watch events do not carry the context of the request that caused them.
    const detached = (): Promise<T> => requestProgress.exit(send);
    return this.injector.pass(call, detached, (result) => errorOf(call, result));
  }
}

export function clientOver(connection: KvStore, world: FakeWorld): ConclaveClient {
  return (Object.create(world, { store: { value: connection } }) as FakeWorld).client();
}

function callOf(request: pb.TxnRequest): Call {
  const kinds = operationsOf(request);
  if (kinds.every((kind) => kind === 'request_range')) return read;
  return { kind: 'transaction', takesSpace: kinds.includes('request_put') };
}

function operationsOf({ success, failure }: pb.TxnRequest): (string | undefined)[] {
  return [...success, ...failure].flatMap(({ request }) =>
    request?.$case === 'request_txn' ? operationsOf(request.value) : [request?.$case],
  );
}

/** The SDK repeats reads and lease calls until their deadline, so only a transaction has an unknown outcome. */
function errorOf({ kind }: Call, result: Fault['result']): ConclaveError {
  if (result === 'lost request' || result === 'lost response') {
    const deadline = new TransportError(GrpcStatus.DeadlineExceeded, 'deadline exceeded', true);
    return kind === 'transaction' ? maybeApplied('txn', deadline) : toConclaveError(deadline);
  }
  const { code, message } = ProtocolError.of(result);
  return toConclaveError(new TransportError(code, message, true));
}
