import { GrpcStatus, ProtocolError } from '@conclave/protocol';
import { isDamage } from '../mvcc/storage-errors.js';

/** The method of a generated message class that decodes it. */
export interface Decoder<T> {
  decode(bytes: Uint8Array): T;
}

/**
 * Decodes a request. Malformed bytes are answered as gRPC servers do.
 *
 * @throws ProtocolError Internal for malformed protobuf.
 */
export function decodeRequest<T>(decoder: Decoder<T>, bytes: Uint8Array): T {
  try {
    return decoder.decode(bytes);
  } catch (error) {
    const reason = error instanceof Error ? error.message : String(error);
    throw ProtocolError.unnamed(GrpcStatus.Internal, `grpc: error unmarshalling request: ${reason}`);
  }
}

/**
 * Turns an error of a handler into the error of the response. An unexpected one becomes Internal, and the
 * caller must report it.
 */
export function asProtocolError(error: unknown): ProtocolError {
  if (error instanceof ProtocolError) return error;
  if (isDamage(error)) return ProtocolError.unnamed(GrpcStatus.DataLoss, `conclave: ${error.message}`);
  const reason = error instanceof Error ? error.message : String(error);
  return ProtocolError.unnamed(GrpcStatus.Internal, `internal error: ${reason}`);
}
