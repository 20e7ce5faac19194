import { etcdserverpb as pb, GrpcStatus } from '@conclave/protocol';
import { Buffer } from 'node:buffer';
import { asConclaveError, toConclaveError } from '../../base/error-mapping.js';
import { type Metadata, TransportError } from '../../base/transport.js';
import { type Link } from '../connection/link.js';
import { pulled } from '../connection/pulled-stream.js';

/** One part of a snapshot. The last part is the SHA-256 of all earlier parts. */
export interface SnapshotChunk {
  readonly bytes: Uint8Array;
  /** The number of bytes still to come, without the checksum. */
  readonly remainingBytes: bigint;
}

const path = '/etcdserverpb.Maintenance/Snapshot';

/** Streams a snapshot of the link's member, as fast as the caller reads it. @throws ConclaveError */
export async function* snapshotChunks(
  link: Link,
  metadata: Metadata,
  signal: AbortSignal | undefined,
): AsyncGenerator<SnapshotChunk, void> {
  try {
    yield* pulled(
      (observer) => {
        const stream = link.serverStream(path, new Uint8Array(0), { metadata }, observer);
        if (stream !== undefined) return stream;
        throw new TransportError(GrpcStatus.Unimplemented, 'the transport has no server streams', false);
      },
      decodeChunk,
      signal,
    );
  } catch (error) {
    throw error instanceof TransportError ? toConclaveError(error, link.endpoint) : asConclaveError(error);
  }
}

function decodeChunk(message: Uint8Array): SnapshotChunk {
  // The transport reuses the message's memory after this call.
  const { blob, remaining_bytes } = pb.SnapshotResponse.decode(Buffer.from(message));
  return { bytes: blob, remainingBytes: remaining_bytes };
}
