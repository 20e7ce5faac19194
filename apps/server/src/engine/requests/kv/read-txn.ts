import { type TxnOperation } from '@conclave/protocol';
import { SliceBudget } from '../../apply/slice-budget.js';
import { isSerializable } from './kv-validation.js';
import { type MemberComponents } from '../member-components.js';
import { type Reply, type RequestCaller } from '../method.js';
import { whenReadable } from './range.js';
import { type RangeTurns, type TurnRead } from './range-turns.js';
import { readInSlices } from './sliced-read.js';

/** A transaction with at most so many operations on single keys waits for no range. */
const fewKeys = 16;

/** A transaction that only reads, and the length of its encoded request. */
export interface ReadTxnCall {
  readonly request: TxnOperation;
  readonly bytes: number;
  readonly context: RequestCaller;
  readonly reply: Reply;
}

/** Answers a transaction that only reads. It takes turns and goes in slices like a range, unless it reads few keys. */
export function readTxn(
  parts: MemberComponents,
  turns: RangeTurns,
  { request, bytes, context, reply }: ReadTxnCall,
): void {
  const isShort = readsFewKeys(request);
  const read: TurnRead = (answer, isCancelled) =>
    readInSlices(
      parts,
      (source, budget) =>
        parts.machine.kv.readTxn(request, source, isShort ? new SliceBudget(Infinity) : budget),
      isCancelled,
      (error, result) => answer(error, result && parts.header.before(result.revision, result.body)),
    );
  const begin = isShort ? () => read(reply, () => false) : turns.admit(context, bytes, reply, read);
  whenReadable(parts, isSerializable(request), (error) =>
    error === undefined ? begin() : reply(error, undefined),
  );
}

function readsFewKeys({ compare, success, failure }: TxnOperation): boolean {
  return (
    compare.length + Math.max(success.length, failure.length) <= fewKeys &&
    compare.every(({ rangeEnd }) => rangeEnd === '') &&
    [...success, ...failure].every(({ kind, request }) => kind === 'range' && request.rangeEnd === '')
  );
}
