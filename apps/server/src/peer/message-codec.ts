import { Buffer } from 'node:buffer';
import { type Caller, decodeCaller, nobody } from '../engine/auth/caller.js';
import { type Append, type Entry, type MemberId } from '../engine/raft/message.js';
import { type Query } from '../engine/replica/peer-message.js';
import { counterBytesMax, FieldCursor, FieldWriter, MalformedMessageError } from './byte-fields.js';
import {
  callerQueryNumber,
  kindNumbers,
  namesByNumber,
  queryMethodNumbers,
  refusalNumbers,
  type WireMessage,
} from './message-kinds.js';

/*
 * The format of a batch: one byte with the format, then the messages, each behind its length in 32 bits. A
 * message has one byte for its kind, the term, and the fields of the kind. It does not name sender and
 * receiver; they are those of the stream, so no member can speak for another. The entries of an append follow
 * each other without gaps, so only the place before the first is encoded.
 */
const format = 1;
const lengthBytes = 4;
/** An upper bound for the fields of any kind, without lists and byte strings. */
const fixedBytesMax = 96;
/** An upper bound for an entry's kind, term and length. */
const entryHeadBytesMax = 1 + 2 * counterBytesMax;
const entryHeadBytesLeast = 3;

const kindOf: ReadonlyMap<number, WireMessage['kind']> = new Map([
  ...namesByNumber(kindNumbers),
  [callerQueryNumber, 'query' as const],
]);
const queryMethodOf = namesByNumber(queryMethodNumbers);
const refusalOf = namesByNumber(refusalNumbers);

/** The sender and the receiver of a message, known from its stream. */
export interface Addresses {
  readonly from: MemberId;
  readonly to: MemberId;
}

/** An upper bound for the size of a message in a batch. O(entries). */
export function wireBytesMax(message: WireMessage): number {
  switch (message.kind) {
    case 'append': {
      let bytes = fixedBytesMax;
      for (const { data } of message.entries) bytes += entryHeadBytesMax + data.length;
      return bytes;
    }
    case 'propose':
      return fixedBytesMax + message.command.length;
    case 'query':
      return fixedBytesMax + message.caller.encoded.length + message.payload.length;
    case 'query-reply':
      return fixedBytesMax + message.payload.length + 3 * (message.error?.length ?? 0);
    default:
      return fixedBytesMax;
  }
}

/** Encodes messages as one batch. The batch has a copy of the entries' data. */
export function encodeBatch(messages: readonly WireMessage[]): Uint8Array {
  let bytes = 1;
  for (const message of messages) bytes += wireBytesMax(message);
  const writer = new FieldWriter(bytes);
  writer.byte(format);
  for (const message of messages) {
    const at = writer.at;
    writer.uint32(0);
    writeMessage(writer, message);
    writer.patchUint32(at, writer.at - at - lengthBytes);
  }
  return writer.written;
}

/**
 * Decodes a batch and passes each message on.
 *
 * @param batch Not kept after the call. A message with bytes gets its own copy, and its entries are views of
 * that copy.
 * @throws MalformedMessageError at the first error in the layout. The messages before it were passed on.
 */
export function decodeBatch(
  batch: Uint8Array,
  addresses: Addresses,
  take: (message: WireMessage) => void,
): void {
  const cursor = new FieldCursor(batch);
  const found = cursor.byte();
  if (found !== format)
    throw new MalformedMessageError(`the batch has format ${found}; this version reads ${format}`);
  while (cursor.remaining > 0) {
    const length = cursor.uint32();
    const bytes = cursor.raw(length);
    take(decodeMessage(carriesBytes(bytes) ? Uint8Array.prototype.slice.call(bytes) : bytes, addresses));
  }
}

/** True when the decoded message would keep views of `bytes`. */
function carriesBytes(bytes: Uint8Array): boolean {
  switch (kindOf.get(bytes[0] ?? 0)) {
    case 'append':
    case 'propose':
    case 'query':
    case 'query-reply':
      return true;
    default:
      return false;
  }
}

function writeMessage(writer: FieldWriter, message: WireMessage): void {
  const namesCaller = message.kind === 'query' && message.caller.kind !== 'nobody';
  writer.byte(namesCaller ? callerQueryNumber : kindNumbers[message.kind]);
  writer.counter(message.term);
  if (namesCaller) writer.bytes(message.caller.encoded);
  switch (message.kind) {
    case 'pre-vote':
      writer.counter(message.lastIndex);
      return writer.counter(message.lastTerm);
    case 'vote':
      writer.counter(message.lastIndex);
      writer.counter(message.lastTerm);
      return writer.byte(message.transfer ? 1 : 0);
    case 'pre-vote-reply':
    case 'vote-reply':
      return writer.byte(message.granted ? 1 : 0);
    case 'append':
      return writeAppend(writer, message);
    case 'append-reply':
      return writer.counter(message.index);
    case 'append-rejection':
      writer.counter(message.previousIndex);
      writer.counter(message.hintIndex);
      writer.counter(message.hintTerm);
      return writer.byte(message.needsSnapshot ? 1 : 0);
    case 'committed':
      writer.counter(message.index);
      return writer.counter(message.entryTerm);
    case 'heartbeat':
      writer.counter(message.commit);
      return writer.counter(message.readSequence);
    case 'heartbeat-reply':
      return writer.counter(message.readSequence);
    case 'read-index':
    case 'read-index-refusal':
      return writer.counter(message.request);
    case 'read-index-reply':
      writer.counter(message.request);
      writer.counter(message.sequence);
      return writer.counter(message.index);
    case 'stale-term':
    case 'timeout-now':
      return;
    default:
      return writeReplicaMessage(writer, message);
  }
}

function writeAppend(writer: FieldWriter, message: Append): void {
  writer.counter(message.previousIndex);
  writer.counter(message.previousTerm);
  writer.counter(message.commit);
  writer.counter(message.entries.length);
  for (const entry of message.entries) {
    writer.byte(entry.kind === 'config' ? 1 : 0);
    writer.counter(entry.term);
    writer.bytes(entry.data);
  }
}

type ReplicaWireMessage = Extract<
  WireMessage,
  { readonly kind: 'propose' | 'propose-refused' | 'query' | 'query-reply' | 'chains' }
>;

function writeReplicaMessage(writer: FieldWriter, message: ReplicaWireMessage): void {
  switch (message.kind) {
    case 'propose':
      return writer.bytes(message.command);
    case 'propose-refused':
      writer.uint64(message.boot);
      writer.counter(message.sequence);
      return writer.byte(refusalNumbers[message.reason]);
    case 'query':
      writer.counter(message.request);
      writer.uint64(message.boot);
      writer.byte(queryMethodNumbers[message.method]);
      return writer.bytes(message.payload);
    case 'query-reply':
      writer.counter(message.request);
      writer.uint64(message.boot);
      writer.byte(message.error === undefined ? 0 : 1);
      if (message.error !== undefined) writer.bytes(Buffer.from(message.error, 'utf8'));
      return writer.bytes(message.payload);
    case 'chains':
      writer.counter(message.index);
      writer.uint64(message.log);
      return writer.uint64(message.results);
  }
}

/**
 * Decodes one message. Entries, commands and payloads are views of `bytes`.
 *
 * @throws MalformedMessageError
 */
export function decodeMessage(bytes: Uint8Array, { from, to }: Addresses): WireMessage {
  const cursor = new FieldCursor(bytes);
  const number = cursor.byte();
  const kind = kindOf.get(number);
  if (kind === undefined) throw new MalformedMessageError(`there is no message of kind ${number}`);
  const term = cursor.counter();
  const caller = number === callerQueryNumber ? readCaller(cursor) : nobody;
  const message = readFields(cursor, kind, { from, to, term }, caller);
  cursor.finish();
  return message;
}

function readCaller(cursor: FieldCursor): Caller {
  const bytes = cursor.bytes();
  try {
    const caller = decodeCaller(bytes);
    if (caller.encoded.length === bytes.length) return caller;
  } catch (error) {
    throw new MalformedMessageError(error instanceof Error ? error.message : String(error));
  }
  throw new MalformedMessageError('bytes follow the name of a caller');
}

/** The fields that come before those of the kind. */
interface Envelope extends Addresses {
  readonly term: number;
}

/** @param caller Only queries have one. */
function readFields(
  cursor: FieldCursor,
  kind: WireMessage['kind'],
  envelope: Envelope,
  caller: Caller,
): WireMessage {
  const { from, to, term } = envelope;
  switch (kind) {
    case 'pre-vote':
      return { kind, from, to, term, lastIndex: cursor.counter(), lastTerm: cursor.counter() };
    case 'vote': {
      const last = { lastIndex: cursor.counter(), lastTerm: cursor.counter() };
      return { kind, from, to, term, ...last, transfer: cursor.flag() };
    }
    case 'pre-vote-reply':
    case 'vote-reply':
      return { kind, from, to, term, granted: cursor.flag() };
    case 'append':
      return readAppend(cursor, envelope);
    case 'append-reply':
      return { kind, from, to, term, index: cursor.counter() };
    case 'append-rejection': {
      const previousIndex = cursor.counter();
      const hint = { hintIndex: cursor.counter(), hintTerm: cursor.counter() };
      return { kind, from, to, term, previousIndex, ...hint, needsSnapshot: cursor.flag() };
    }
    case 'committed':
      return { kind, from, to, term, index: cursor.counter(), entryTerm: cursor.counter() };
    case 'heartbeat':
      return { kind, from, to, term, commit: cursor.counter(), readSequence: cursor.counter() };
    case 'heartbeat-reply':
      return { kind, from, to, term, readSequence: cursor.counter() };
    case 'read-index':
    case 'read-index-refusal':
      return { kind, from, to, term, request: cursor.counter() };
    case 'read-index-reply': {
      const request = cursor.counter();
      return { kind, from, to, term, request, sequence: cursor.counter(), index: cursor.counter() };
    }
    case 'stale-term':
    case 'timeout-now':
      return { kind, from, to, term };
    case 'query':
      return { ...readQuery(cursor, envelope), caller };
    default:
      return readReplicaMessage(cursor, kind, envelope);
  }
}

function readAppend(cursor: FieldCursor, envelope: Envelope): Append {
  const previousIndex = cursor.counter();
  const previousTerm = cursor.counter();
  const commit = cursor.counter();
  const count = cursor.count(entryHeadBytesLeast);
  const entries: Entry[] = [];
  for (let i = 1; i <= count; i++) {
    const kind = cursor.flag() ? 'config' : 'normal';
    entries.push({ index: previousIndex + i, term: cursor.counter(), kind, data: cursor.bytes() });
  }
  return { kind: 'append', ...envelope, previousIndex, previousTerm, entries, commit };
}

function readQuery(cursor: FieldCursor, envelope: Envelope): Omit<Query, 'caller'> {
  const request = cursor.counter();
  const boot = cursor.uint64();
  const method = known(queryMethodOf, cursor.byte(), 'query');
  return { kind: 'query', ...envelope, request, boot, method, payload: cursor.bytes() };
}

function readReplicaMessage(
  cursor: FieldCursor,
  kind: Exclude<ReplicaWireMessage['kind'], 'query'>,
  envelope: Envelope,
): ReplicaWireMessage {
  switch (kind) {
    case 'propose':
      return { kind, ...envelope, command: cursor.bytes() };
    case 'propose-refused': {
      const boot = cursor.uint64();
      const sequence = cursor.counter();
      return { kind, ...envelope, boot, sequence, reason: known(refusalOf, cursor.byte(), 'refusal') };
    }
    case 'query-reply': {
      const request = cursor.counter();
      const boot = cursor.uint64();
      const error = cursor.flag() ? Buffer.from(cursor.bytes()).toString('utf8') : undefined;
      return { kind, ...envelope, request, boot, error, payload: cursor.bytes() };
    }
    case 'chains': {
      const index = cursor.counter();
      return { kind, ...envelope, index, log: cursor.uint64(), results: cursor.uint64() };
    }
  }
}

function known<T>(names: ReadonlyMap<number, T>, number: number, what: string): T {
  const name = names.get(number);
  if (name === undefined) throw new MalformedMessageError(`there is no ${what} of number ${number}`);
  return name;
}
