import { type ClusterTime, clusterTimePath, decodeClusterTime } from '@conclave/protocol';
import { asConclaveError } from '../../base/error-mapping.js';
import { TlsError } from '../../base/errors.js';
import { type Caller, type MessageCodec } from '../connection/caller.js';

const codec: MessageCodec<undefined, { readonly header: undefined; readonly time: ClusterTime }> = {
  path: clusterTimePath,
  repeat: 'read',
  encode: () => new Uint8Array(0),
  decode: (bytes) => ({ header: undefined, time: decodeClusterTime(bytes) }),
};

/** @throws ConclaveError (rejects) when the store is unreachable, or the credentials are invalid. */
export async function requestClusterTime(caller: Caller): Promise<ClusterTime> {
  try {
    return (await caller.call(codec, undefined, undefined, 'ignored'))!.time;
  } catch (caught) {
    const error = asConclaveError(caught);
    const isOutage = error.retryable && error.code !== 'server';
    if (isOutage || error instanceof TlsError || error.reason === 'AuthFailed') throw error;
    // etcd does not have the method, and a proxy may deny it.
    return { kind: 'unknown' };
  }
}
