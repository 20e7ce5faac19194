import { etcdserverpb as pb, GrpcStatus } from '@conclave/protocol';
import { Buffer } from 'node:buffer';
import { asConclaveError, toConclaveError } from '../../base/error-mapping.js';
import { type CallOptions } from '../../base/kv-store.js';
import { type Metadata, TransportError } from '../../base/transport.js';
import { type Tokens } from '../auth/tokens.js';
import { type Caller } from '../connection/caller.js';
import { type Link } from '../connection/link.js';
import { pulled } from '../connection/pulled-stream.js';

/** One part of a snapshot. The last part is the SHA-256 of all earlier parts. */
export interface SnapshotChunk {
  readonly bytes: Uint8Array;
  /** The number of bytes still to come, without the checksum. */
  readonly remainingBytes: bigint;
}

const path = '/etcdserverpb.Maintenance/Snapshot';

/** Streams a snapshot of the connected member, as fast as the caller reads it. @throws ConclaveError */
export async function* snapshotChunks(
  caller: Caller,
  tokens: Tokens,
  options: CallOptions,
): AsyncGenerator<SnapshotChunk, void> {
  for (let mayRetry = true; ; mayRetry = false) {
    const { link, authorization } = await caller.prepareUnlimitedStream('snapshot', options);
    try {
      for await (const chunk of chunksOf(link, authorization.metadata, options.signal)) {
        // Another attempt would repeat the chunks that the caller already has.
        mayRetry = false;
        yield chunk;
      }
      return;
    } catch (error) {
      if (!(error instanceof TransportError)) throw asConclaveError(error);
      const isRenewable = tokens.judge(authorization, error) === 'renewable';
      if (!isRenewable || !mayRetry) throw toConclaveError(error, link.endpoint);
    }
  }
}

function chunksOf(
  link: Link,
  metadata: Metadata,
  signal: AbortSignal | undefined,
): AsyncIterable<SnapshotChunk> {
  return pulled(
    (observer) => {
      const stream = link.serverStream(path, new Uint8Array(0), { metadata }, observer);
      if (stream !== undefined) return stream;
      throw new TransportError(GrpcStatus.Unimplemented, 'the transport has no server streams', false);
    },
    decodeChunk,
    signal,
  );
}

function decodeChunk(message: Uint8Array): SnapshotChunk {
  // The transport reuses the message's memory after this call.
  const { blob, remaining_bytes } = pb.SnapshotResponse.decode(Buffer.from(message));
  return { bytes: blob, remainingBytes: remaining_bytes };
}
