import { Buffer } from 'node:buffer';
import { lengthOf, listed, type Pieces, WireWriter } from '@conclave/protocol';
import { type KvParts } from '../mvcc/kv-parts.js';
import { type RangeResult } from '../mvcc/range-result.js';
import { varintSize, writeVarint } from '../mvcc/varint.js';
import { emptyBody } from './apply-result.js';

/** The exact bytes of a stored mvccpb.KeyValue, for a response. */
export interface EncodedKeyValue {
  readonly bytes: Uint8Array;
}

/**
 * The response to one operation of a transaction: its number in ResponseOp's oneof, the revision for its
 * header, and its fields.
 */
export interface OperationResponse {
  readonly operation: ResponseOperation;
  /** 0 leaves the header empty, as in the response to a nested transaction. */
  readonly revision: number;
  readonly body: Pieces;
}

/** The field numbers of etcdserverpb.ResponseOp. */
export enum ResponseOperation {
  Range = 1,
  Put = 2,
  DeleteRange = 3,
  Txn = 4,
}

/** The parts of a range's result that its response needs. */
export type RangeAnswer = Pick<RangeResult, 'parts' | 'more' | 'count'>;

/** RangeResponse.more, when it is true. */
const moreField = Buffer.of(0x18, 1);
/** The tags of RangeResponse.count and DeleteRangeResponse.deleted, which are varints. */
const countTag = 0x20;
const deletedTag = 0x10;
/** RangeResponse.count for small numbers, each made when it is first needed. */
const countFields = new Array<Uint8Array | undefined>(128).fill(undefined);

/** The fields of a RangeResponse after its header. @param pieces The pieces before them. */
export function rangeBody({ parts, more, count }: RangeAnswer, pieces: Uint8Array[] = []): Pieces {
  parts.appendTo(pieces);
  if (more) pieces.push(moreField);
  if (count >= countFields.length) pieces.push(varintField(countTag, count));
  else if (count > 0) pieces.push((countFields[count] ??= varintField(countTag, count)));
  return pieces;
}

function varintField(tag: number, value: number): Uint8Array {
  const field = Buffer.allocUnsafe(1 + varintSize(value));
  field[0] = tag;
  writeVarint(field, 1, value);
  return field;
}

/** The fields of a PutResponse after its header. */
export function putBody(previous: EncodedKeyValue | undefined): Uint8Array {
  return previous === undefined
    ? emptyBody
    : new WireWriter(previous.bytes.length + 8).message(2, previous.bytes).take();
}

/** The fields of a DeleteRangeResponse after its header. */
export function deleteRangeBody(deleted: number, previous: KvParts): Pieces {
  if (deleted === 0) return emptyBody;
  const pieces = [varintField(deletedTag, deleted)];
  previous.appendTo(pieces);
  return pieces;
}

/** The tags of TxnResponse.succeeded and responses, and of ResponseHeader.revision. */
const succeededTag = 0x10;
const responsesTag = 0x1a;
const revisionTag = 0x18;
/** The tag of the header in every response. */
const headerTag = 0x0a;
const lengthDelimited = 2;
/** The bodies of a transaction's responses are copied together up to this size. Larger ones stay where they are. */
const copiedBytesMax = 2_048;

/** The fields of a TxnResponse after its header. */
export function txnBody(succeeded: boolean, responses: readonly OperationResponse[]): Pieces {
  let size = succeeded ? 2 : 0;
  for (const { revision, body } of responses) {
    const length = lengthOf(body);
    size += fieldBytes(fieldBytes(responseBytes(revision, length))) - (length > copiedBytesMax ? length : 0);
  }
  const target = Buffer.allocUnsafe(size);
  const pieces: Uint8Array[] = [];
  let cutAt = 0;
  let at = 0;
  if (succeeded) {
    target[at++] = succeededTag;
    target[at++] = 1;
  }
  for (const response of responses) {
    const length = lengthOf(response.body);
    at = writeResponseStart(target, at, response, length);
    if (length > copiedBytesMax) {
      pieces.push(target.subarray(cutAt, at));
      cutAt = at;
      for (const piece of listed(response.body)) pieces.push(piece);
    } else if (length > 0) at = copyPieces(target, at, response.body);
  }
  return cutAt === 0 ? target : [...pieces, target.subarray(cutAt)];
}

function copyPieces(target: Buffer, at: number, pieces: Pieces): number {
  for (const piece of listed(pieces)) {
    target.set(piece, at);
    at += piece.length;
  }
  return at;
}

/** The bytes of a field with a tag of one byte, a length and so many bytes. */
function fieldBytes(bytes: number): number {
  return 1 + varintSize(bytes) + bytes;
}

function headerBytes(revision: number): number {
  return revision === 0 ? 0 : 1 + varintSize(revision);
}

function responseBytes(revision: number, bodyBytes: number): number {
  return fieldBytes(headerBytes(revision)) + bodyBytes;
}

/** Writes everything in front of a response's body. */
function writeResponseStart(
  target: Buffer,
  at: number,
  { operation, revision }: OperationResponse,
  bodyBytes: number,
): number {
  const bytes = responseBytes(revision, bodyBytes);
  target[at++] = responsesTag;
  at = writeVarint(target, at, fieldBytes(bytes));
  target[at++] = (operation << 3) | lengthDelimited;
  at = writeVarint(target, at, bytes);
  target[at++] = headerTag;
  target[at++] = headerBytes(revision);
  if (revision !== 0) {
    target[at++] = revisionTag;
    at = writeVarint(target, at, revision);
  }
  return at;
}
