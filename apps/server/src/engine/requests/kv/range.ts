import { ProtocolError, RangeFields } from '@conclave/protocol';
import { LastDecoded } from '../../apply/last-decoded.js';
import { queryOf } from '../../apply/range-query.js';
import { rangeBody } from '../../apply/response-body.js';
import { TouchedKeys } from '../../auth/touched-keys.js';
import { type RangeQuery } from '../../mvcc/range-query.js';
import { type RangeResult } from '../../mvcc/range-result.js';
import { asProtocolError, decodeRequest } from '../decode.js';
import { validateQuery } from './kv-validation.js';
import { type Reply, type UnaryMethod } from '../method.js';
import { RangeDurations } from './range-durations.js';
import { type RangeTurns } from './range-turns.js';
import { type MemberComponents } from '../member-components.js';
import { readInSlices } from './sliced-read.js';
import { unary } from '../unary.js';

/** A Range request. */
export interface RangeCall {
  readonly query: RangeQuery;
  readonly serializable: boolean;
}

const fields = new RangeFields();
const fieldsDecoder = { decode: (bytes: Uint8Array) => fields.read(bytes) };

/** The check of the rights and the read both need the request. */
export const rangeCalls = new LastDecoded((bytes): RangeCall => {
  const { serializable } = decodeRequest(fieldsDecoder, bytes);
  return { query: queryOf(fields), serializable };
});

/** The keys that a Range request reads. @throws ProtocolError EmptyKey */
export function touchedByRange(bytes: Uint8Array): TouchedKeys {
  const { bounds } = rangeCalls.of(bytes).query;
  if (bounds.from === '') throw ProtocolError.of('EmptyKey');
  return new TouchedKeys().bounds(bounds);
}

/**
 * KV.Range. It is linearizable unless the request is serializable, and reads at one revision, however long it
 * takes.
 */
export function rangeMethod(parts: MemberComponents, turns: RangeTurns): UnaryMethod {
  const durations = new RangeDurations(parts.meter, parts.clock);
  const read = (query: RangeQuery, reply: Reply, isCancelled: () => boolean): void => {
    parts.machine.kv.counts.ranges++;
    const begun = durations.begin();
    readRange(parts, query, isCancelled, (error, result) => {
      durations.end(begun, error === undefined);
      reply(error, result && rangeBody(result, [parts.header.field(result.revision)]));
    });
  };
  const handle: Parameters<typeof unary>[0] = (bytes, reply, context) => {
    const { query, serializable } = rangeCalls.of(bytes);
    validateQuery(query);
    const begin = query.bounds.single
      ? () => read(query, reply, never)
      : turns.admit(context, bytes.length, reply, (answer, isCancelled) => read(query, answer, isCancelled));
    whenReadable(parts, serializable, (error) => (error === undefined ? begin() : reply(error, undefined)));
  };
  return unary(handle, { readsAtOnce: true });
}

const never = (): boolean => false;

/** Calls back when this member's own state may answer. For a serializable read that is at once. */
export function whenReadable(
  parts: MemberComponents,
  serializable: boolean,
  done: (error: ProtocolError | undefined) => void,
): void {
  if (serializable) done(undefined);
  else parts.replica.linearizable(done);
}

/**
 * Reads a range. A single key is read at once. More keys are read in slices, so that other work can run
 * between them. The revision is chosen when the first slice starts. If the caller cancels, nothing is called
 * back.
 */
export function readRange(
  parts: MemberComponents,
  query: RangeQuery,
  isCancelled: () => boolean,
  done: (error: ProtocolError | undefined, result: RangeResult | undefined) => void,
): void {
  if (!query.bounds.single)
    return readInSlices(parts, (source, budget) => budget.range(source, query), isCancelled, done);
  let result: RangeResult;
  try {
    result = parts.store.range(query);
  } catch (error) {
    return done(asProtocolError(error), undefined);
  }
  done(undefined, result);
}
