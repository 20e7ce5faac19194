import { decodeWatchResponse, type etcdserverpb as pb, type mvccpb } from '@conclave/protocol';
import { Buffer } from 'node:buffer';
import { type Steps } from '../../base/sliced-work.js';

const eventsPerStep = 256;
/** The tag of the field `events`. */
const tagEvent = 0x5a;
const varintType = 0;
const lengthType = 2;

/**
 * Decodes a watch response in steps. A member may send 2 MiB of events in one message, and whole fields of a protobuf
 * message are a message too.
 *
 * @throws MalformedMessageError
 */
export function* decodeLargeWatchResponse(bytes: Uint8Array): Steps<pb.WatchResponse> {
  const events: mvccpb.Event[] = [];
  const others: Uint8Array[] = [];
  for (let start = 0, end = 0; start < bytes.length; start = end) {
    for (let count = 0; count < eventsPerStep && bytes[end] === tagEvent; count++) end = fieldEnd(bytes, end);
    if (end > start) {
      events.push(...decodeWatchResponse(bytes.subarray(start, end)).events);
      yield;
    } else {
      end = fieldEnd(bytes, start);
      others.push(bytes.subarray(start, end));
    }
  }
  const response = decodeWatchResponse(Buffer.concat(others));
  return { ...response, events: events.concat(response.events) };
}

/** A field of an unexpected form counts as the whole rest, which the decoder reads or refuses. */
function fieldEnd(bytes: Uint8Array, start: number): number {
  // The highest bit stays, so a tag of several bytes has neither type.
  const type = (bytes[start] ?? 0) & 0x87;
  if (type !== varintType && type !== lengthType) return bytes.length;
  let value = 0;
  for (let at = start + 1, factor = 1; factor < 2 ** 64; at++, factor *= 0x80) {
    const byte = bytes[at] ?? 0;
    value += (byte & 0x7f) * factor;
    if (byte < 0x80) return at + 1 + (type === lengthType ? value : 0);
  }
  return bytes.length;
}
