import {
  type Clock,
  type Transport,
  type TransportFactory,
  type TransportObserver,
  type TransportStream,
} from '@conclave/client';
import { etcdserverpb, mvccpb } from '@conclave/protocol';
import { oldKeyPrefix } from '../workers/migration.js';

const {
  LeaseGrantResponse,
  LeaseKeepAliveResponse,
  LeaseRevokeRequest,
  TxnRequest,
  TxnResponse,
  WatchResponse,
} = etcdserverpb;

/** The client subtracts at least this from a TTL. */
const marginSeconds = 1n;

/** Makes a transport that changes another one. */
function wrap(
  transports: TransportFactory,
  changed: (transport: Transport) => Partial<Transport>,
): TransportFactory {
  return (endpoint, options) => {
    const inner = transports(endpoint, options);
    const plain: Transport = {
      unary: (path, request, given) => inner.unary(path, request, given),
      stream: (path, given, observer) => inner.stream(path, given, observer),
      close: () => inner.close(),
    };
    return { ...plain, ...changed(inner) };
  };
}

/**
 * Planted mistake: the client counts the TTL from the answer on instead of from its request. So it believes
 * for too long by the time that the answer took.
 */
export function believeFromReceipt(transports: TransportFactory, clock: Clock): TransportFactory {
  const longer = (ttl: bigint, sentMs: number): bigint => {
    if (ttl <= 0n) return ttl;
    return ttl + BigInt(Math.ceil((clock.monotonic() - sentMs) / 1_000)) + marginSeconds;
  };
  return wrap(transports, (inner) => ({
    unary: async (path, request, options) => {
      const sentMs = clock.monotonic();
      const bytes = await inner.unary(path, request, options);
      if (!path.endsWith('/LeaseGrant')) return bytes;
      const response = LeaseGrantResponse.decode(bytes);
      return LeaseGrantResponse.encode({ ...response, TTL: longer(response.TTL, sentMs) }).finish();
    },
    stream: (path, options, observer) => {
      if (!path.endsWith('/LeaseKeepAlive')) return inner.stream(path, options, observer);
      return lateRenewals((own) => inner.stream(path, options, own), observer, clock, longer);
    },
  }));
}

function lateRenewals(
  open: (observer: TransportObserver) => TransportStream,
  observer: TransportObserver,
  clock: Clock,
  longer: (ttl: bigint, sentMs: number) => bigint,
): TransportStream {
  const sent: number[] = [];
  const stream = open({
    message: (bytes) => {
      const response = LeaseKeepAliveResponse.decode(bytes);
      const TTL = longer(response.TTL, sent.shift() ?? clock.monotonic());
      observer.message(LeaseKeepAliveResponse.encode({ ...response, TTL }).finish());
    },
    end: (error) => observer.end(error),
  });
  return {
    send: (message) => {
      sent.push(clock.monotonic());
      stream.send(message);
    },
    cancel: () => stream.cancel(),
  };
}

/**
 * Planted mistake: when its predecessor has gone, the client does not check whether its own key still exists.
 * It sees its key as it was before.
 */
export function ownKeyNotReadAgain(transports: TransportFactory): TransportFactory {
  const remembered = new Map<string, mvccpb.KeyValue>();
  return wrap(transports, (inner) => ({
    unary: async (path, bytes, options) => {
      const answer = await inner.unary(path, bytes, options);
      if (!path.endsWith('/Txn')) return answer;
      const request = TxnRequest.decode(bytes);
      const response = TxnResponse.decode(answer);
      remember(remembered, request, response);
      return TxnResponse.encode(pretend(remembered, request, response)).finish();
    },
  }));
}

/** Remembers the key of a client in the queue, as its transaction created or found it. */
function remember(
  remembered: Map<string, mvccpb.KeyValue>,
  request: etcdserverpb.TxnRequest,
  response: etcdserverpb.TxnResponse,
): void {
  const put = request.success.find((op) => op.request?.$case === 'request_put')?.request;
  if (!response.succeeded || put?.$case !== 'request_put') return;
  const { key, value, lease } = put.value;
  const revision = response.header!.revision;
  const entry = { key, value, lease, create_revision: revision, mod_revision: revision, version: 1n };
  remembered.set(key.toString('latin1'), mvccpb.KeyValue.fromPartial(entry));
}

/** Answers a read of the client's own key as if it still existed. */
function pretend(
  remembered: Map<string, mvccpb.KeyValue>,
  { success }: etcdserverpb.TxnRequest,
  response: etcdserverpb.TxnResponse,
): etcdserverpb.TxnResponse {
  const [look] = success;
  const [found] = response.responses;
  if (look?.request?.$case !== 'request_range' || found?.response?.$case !== 'response_range')
    return response;
  const entry = remembered.get(look.request.value.key.toString('latin1'));
  if (entry === undefined || found.response.value.kvs.length > 0) return response;
  const value = { ...found.response.value, kvs: [entry], count: 1n };
  const first = { response: { $case: 'response_range' as const, value } };
  return { ...response, responses: [first, ...response.responses.slice(1)] };
}

/** Planted bug: watches of the client omit a deletion of its own key that is in one response with another key's. */
export function ownDeletionMissed(transports: TransportFactory): TransportFactory {
  const ownKeys = new Map<string, mvccpb.KeyValue>();
  const withoutOwn = (bytes: Uint8Array): Uint8Array => {
    const response = WatchResponse.decode(bytes);
    const events = response.events.filter(({ kv }) => !ownKeys.has(kv?.key.toString('latin1') ?? ''));
    return events.length === 0 ? bytes : WatchResponse.encode({ ...response, events }).finish();
  };
  return wrap(transports, (inner) => ({
    unary: async (path, request, options) => {
      const response = await inner.unary(path, request, options);
      if (path.endsWith('/Txn')) remember(ownKeys, TxnRequest.decode(request), TxnResponse.decode(response));
      return response;
    },
    stream: (path, options, observer) =>
      inner.stream(path, options, {
        message: (bytes) => observer.message(path.endsWith('/Watch') ? withoutOwn(bytes) : bytes),
        end: (error) => observer.end(error),
      }),
  }));
}

/** Changes the entries of each queue that a transaction reads. `queues` has the prefixes of all of them. */
function changeQueues(
  transports: TransportFactory,
  change: (kvs: mvccpb.KeyValue[], queue: string, queues: readonly string[]) => mvccpb.KeyValue[],
): TransportFactory {
  const startOf = ({ request }: etcdserverpb.RequestOp): string =>
    request?.$case === 'request_range' && request.value.range_end.length > 0
      ? request.value.key.toString()
      : '';
  return wrap(transports, (inner) => ({
    unary: async (path, bytes, options) => {
      const answer = await inner.unary(path, bytes, options);
      if (!path.endsWith('/Txn')) return answer;
      const response = TxnResponse.decode(answer);
      const starts = TxnRequest.decode(bytes)[response.succeeded ? 'success' : 'failure'].map(startOf);
      const queues = starts.filter((start) => start !== '');
      const responses = response.responses.map((one, at) =>
        starts[at] !== '' && one.response?.$case === 'response_range'
          ? {
              response: {
                ...one.response,
                value: { ...one.response.value, kvs: change(one.response.value.kvs, starts[at], queues) },
              },
            }
          : one,
      );
      return TxnResponse.encode({ ...response, responses }).finish();
    },
  }));
}

/** Planted mistake: a claim with two keys overlooks the claims ahead of it in the former scope. */
export function formerQueueIgnored(transports: TransportFactory): TransportFactory {
  return changeQueues(transports, (kvs, queue, queues) =>
    queue.startsWith(`${oldKeyPrefix}locks/`) && queues.some((other) => other.startsWith('/conclave/scopes/'))
      ? []
      : kvs,
  );
}

/** Planted bug: a claim on several names checks only the queue of the first. */
export function furtherNamesIgnored(transports: TransportFactory): TransportFactory {
  return changeQueues(transports, (kvs, queue, [first]) => (queue === first ? kvs : []));
}

/** Planted bug: a semaphore counts the leases ahead of it, although the callers of a client share one. */
export function leasesCounted(transports: TransportFactory): TransportFactory {
  return changeQueues(transports, (kvs) => [...new Map(kvs.map((kv) => [kv.lease, kv])).values()]);
}

/** Planted bug: the client combines all transactions of one moment, also two claims of one queue. */
export function oneQueueCombined(transports: TransportFactory): TransportFactory {
  return wrap(transports, (inner) => {
    let gathered:
      | { readonly requests: etcdserverpb.TxnRequest[]; readonly response: Promise<Uint8Array> }
      | undefined;
    return {
      unary: async (path, bytes, options) => {
        const request = path.endsWith('/Txn') ? TxnRequest.decode(bytes) : undefined;
        if (request === undefined || !hasPut(request)) return inner.unary(path, bytes, options);
        const requests = gathered?.requests ?? [];
        const send = (): Promise<Uint8Array> => {
          gathered = undefined;
          const success = requests.map((value) => ({ request: { $case: 'request_txn' as const, value } }));
          return inner.unary(path, TxnRequest.encode(TxnRequest.create({ success })).finish(), options);
        };
        gathered ??= { requests, response: Promise.resolve().then(send) };
        const at = requests.push(request) - 1;
        const { header, responses } = TxnResponse.decode(await gathered.response);
        const own = responses[at].response!.value as etcdserverpb.TxnResponse;
        return TxnResponse.encode({ ...own, header }).finish();
      },
    };
  });
}

function hasPut({ success }: etcdserverpb.TxnRequest): boolean {
  return success.some(({ request }) =>
    request?.$case === 'request_txn' ? hasPut(request.value) : request?.$case === 'request_put',
  );
}

/** Planted bug: as soon as a member responds, the client revokes each lease whose TTL has passed. */
export function revokeWithoutWaiting(transports: TransportFactory, clock: Clock): TransportFactory {
  const expiries = new Map<bigint, number>();
  const renewed = ({ ID, TTL }: etcdserverpb.LeaseKeepAliveResponse): void => {
    if (TTL > 0n) expiries.set(ID, clock.monotonic() + Number(TTL) * 1_000);
  };
  return wrap(transports, (inner) => ({
    unary: async (path, request, options) => {
      const response = await inner.unary(path, request, options);
      for (const [ID, expiry] of expiries) {
        if (expiry > clock.monotonic()) continue;
        expiries.delete(ID);
        const revocation = LeaseRevokeRequest.encode({ ID }).finish();
        inner.unary('/etcdserverpb.Lease/LeaseRevoke', revocation, options).catch(() => undefined);
      }
      return response;
    },
    stream: (path, options, observer) =>
      inner.stream(path, options, {
        message: (bytes) => {
          if (path.endsWith('/LeaseKeepAlive')) renewed(LeaseKeepAliveResponse.decode(bytes));
          observer.message(bytes);
        },
        end: (error) => observer.end(error),
      }),
  }));
}
