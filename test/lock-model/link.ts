import { type KvStore, TransportError } from '@conclave/client';
import { GrpcStatus, type etcdserverpb as pb } from '@conclave/protocol';
import { toConclaveError } from '../../libs/client/src/base/error-mapping.js';
import { type World } from './world.js';

/** gRPC rejects a larger message before the member reads it. */
export const messageBytesMax = 2 * 1024 * 1024;

/** Adds to the store in memory what only a real connection has: slow responses, and a size limit. */
export function addLink(world: World, store: KvStore): void {
  const [txn, leaseGrant] = [store.txn.bind(store), store.leaseGrant.bind(store)];
  const rejected = new Set<string>();
  const delayed = <T>(response: Promise<T>): Promise<T> =>
    world.latencyMs === 0 ? response : response.finally(() => world.sleep(world.latencyMs));
  store.leaseGrant = (request, options) => delayed(leaseGrant(request, options));
  store.txn = (request, options) => {
    const key = oversizedKeyOf(request);
    if (key === undefined) return delayed(txn(request, options));
    if (rejected.has(key)) world.fail('too large', `the rejected request for ${key} is sent again`);
    rejected.add(key);
    const message = `grpc: received message larger than max (${messageBytesMax + 1} vs. ${messageBytesMax})`;
    return Promise.reject(toConclaveError(new TransportError(GrpcStatus.ResourceExhausted, message, true)));
  };
}

function oversizedKeyOf({ success }: pb.TxnRequest): string | undefined {
  for (const { request } of success) {
    if (request?.$case === 'request_put' && request.value.value.length > messageBytesMax)
      return Buffer.from(request.value.key).toString();
  }
  return undefined;
}
