import { Buffer } from 'node:buffer';
import { pause, throwIfCancelled } from '../base/cancellation.js';
import { type LeaseId, type Revision } from '../base/entry.js';
import { asConclaveError } from '../base/error-mapping.js';
import { type ConclaveError } from '../base/errors.js';
import { type CallOptions } from '../base/kv-store.js';
import { type StopSignal } from '../base/stop.js';
import { compare, op } from '../kv/operations.js';
import { rangeResult, type TxnResult } from '../kv/txn.js';
import { type ServiceContext } from './context.js';

/** Describes a key that is written once. */
export interface OwnPut {
  readonly key: string;
  /** A second key with the same value. Both are written, or neither. */
  readonly twin?: string | undefined;
  /** Different for every call, so that a repeated call recognises its own earlier put. */
  readonly value: string | Uint8Array;
  readonly lease?: LeaseId;
}

/** `taken` means that the key already exists with another value. */
export type OwnPutOutcome =
  | { readonly kind: 'put'; readonly revision: Revision }
  | { readonly kind: 'taken' };

/** How often the call is retried when its response is lost, beyond the retries of each request. */
const attempts = 5;

/**
 * Puts a key that does not exist yet. When the response is lost, the transaction is sent again and finds its
 * own value.
 *
 * @throws MaybeAppliedError (rejects) when a response was lost and no later attempt has succeeded; any other
 * ConclaveError.
 */
export async function putOnce(
  context: Pick<ServiceContext, 'kv' | 'clock' | 'newBackoff'> & { readonly closing: StopSignal },
  put: OwnPut,
  options: CallOptions = {},
): Promise<OwnPutOutcome> {
  const { kv, clock, newBackoff, closing } = context;
  const backoff = newBackoff();
  const value = typeof put.value === 'string' ? Buffer.from(put.value, 'utf8') : put.value;
  const keys = put.twin === undefined ? [put.key] : [put.key, put.twin];
  const written = keys.map((key) => op.put(key, value, put.lease === undefined ? {} : { lease: put.lease }));
  let unknownOutcome: ConclaveError | undefined;
  for (let left = attempts; ; left -= 1) {
    try {
      if (unknownOutcome !== undefined) await pause(clock, backoff.next(), closing);
      throwIfCancelled(closing);
      const result = await kv
        .txn()
        .if(...keys.map((key) => compare.missing(key)))
        .do(...written)
        .else(op.get(put.key))
        .commit(options);
      return outcomeOf(result, value);
    } catch (caught) {
      const error = asConclaveError(caught);
      // A later failure does not undo an earlier attempt, so the caller must not take it as safe to repeat.
      if (error.code !== 'maybe-applied' || left === 1) throw unknownOutcome ?? error;
      unknownOutcome = error;
    }
  }
}

function outcomeOf(result: TxnResult, value: Uint8Array): OwnPutOutcome {
  if (result.succeeded) return { kind: 'put', revision: result.revision };
  const [found] = rangeResult(result, 0);
  if (found === undefined || !Buffer.from(found.value).equals(value)) return { kind: 'taken' };
  return { kind: 'put', revision: found.createRevision };
}

/** Sixteen random hexadecimal digits. They serve for names, never for secrets. */
export function randomName(random: () => number): string {
  const half = (): string =>
    Math.floor(random() * 2 ** 32)
      .toString(16)
      .padStart(8, '0');
  return half() + half();
}
