import { type MessageCodec } from './caller.js';

interface Writer {
  /** Returns a copy of the bytes, and empties the writer. */
  finish(): Uint8Array;
}

interface Encoder<T> {
  encode(message: T, writer?: Writer): Writer;
}

/** A new writer grows by several allocations, so the last one is reused unless it has grown large. */
let idleWriter: Writer | undefined;
const reusedBytesMax = 16 * 1024;

function encoded<T>(encoder: Encoder<T>, message: T): Uint8Array {
  const reused = idleWriter;
  // After an error, the writer would still contain a part of this message.
  idleWriter = undefined;
  const writer = encoder.encode(message, reused);
  const bytes = writer.finish();
  if (bytes.length <= reusedBytesMax) idleWriter = writer;
  return bytes;
}

interface Decoder<T> {
  decode(bytes: Uint8Array): T;
}

/** Makes the codec of a gRPC method from the codecs of its messages. */
export function method<Q, S>(
  path: string,
  repeat: MessageCodec<Q, S>['repeat'],
  request: Encoder<Q>,
  response: Decoder<S>,
): MessageCodec<Q, S> {
  return {
    path,
    repeat,
    encode: (message) => encoded(request, message),
    decode: (bytes) => response.decode(bytes),
  };
}
