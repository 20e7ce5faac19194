import { etcdserverpb, joined } from '@conclave/protocol';
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { type OperationResponse, ResponseOperation, txnBody } from './response-body.js';

const { DeleteRangeResponse, PutResponse, RangeResponse, ResponseHeader, TxnResponse } = etcdserverpb;

const revision = fc.constantFrom(1, 127, 128, 2 ** 31, 2 ** 40);
const value = fc.oneof(fc.nat(300), fc.nat(20_000)).map((length) => Buffer.alloc(length, 'value'));

type Response = NonNullable<etcdserverpb.ResponseOp['response']>;

/** A response without its header, which the state machine writes itself. */
const response: fc.Arbitrary<Response> = fc.oneof(
  value.map((given): Response => {
    const kvs = [
      { key: Buffer.from('k'), value: given, create_revision: 2n, mod_revision: 3n, version: 1n, lease: 0n },
    ];
    return { $case: 'response_range', value: RangeResponse.fromPartial({ kvs, more: true, count: 200n }) };
  }),
  fc.constant<Response>({ $case: 'response_put', value: PutResponse.fromPartial({}) }),
  fc.nat(300).map((deleted): Response => {
    return {
      $case: 'response_delete_range',
      value: DeleteRangeResponse.fromPartial({ deleted: BigInt(deleted) }),
    };
  }),
);

function encoded(given: Response, at: number): OperationResponse {
  switch (given.$case) {
    case 'response_range':
      return {
        operation: ResponseOperation.Range,
        revision: at,
        body: RangeResponse.encode(given.value).finish(),
      };
    case 'response_put':
      return {
        operation: ResponseOperation.Put,
        revision: at,
        body: PutResponse.encode(given.value).finish(),
      };
    case 'response_delete_range':
      return {
        operation: ResponseOperation.DeleteRange,
        revision: at,
        body: DeleteRangeResponse.encode(given.value).finish(),
      };
    case 'response_txn':
      return {
        operation: ResponseOperation.Txn,
        revision: 0,
        body: TxnResponse.encode(given.value).finish(),
      };
  }
}

/** The whole message of a transaction, encoded by the generated code. */
function message(succeeded: boolean, responses: readonly Response[], at: number): etcdserverpb.TxnResponse {
  const withHeader = responses.map((given) => {
    const header = ResponseHeader.fromPartial({ revision: given.$case === 'response_txn' ? 0n : BigInt(at) });
    return { response: { ...given, value: { ...given.value, header } } as Response };
  });
  return TxnResponse.fromPartial({ succeeded, responses: withHeader });
}

describe('txnBody', () => {
  it('writes what the generated encoder writes, and nested transactions likewise', async () => {
    await fc.assert(
      fc.property(
        fc.boolean(),
        fc.array(response, { maxLength: 4 }),
        revision,
        (succeeded, responses, at) => {
          const inner = message(succeeded, responses, at);
          const nested: Response = { $case: 'response_txn', value: inner };
          const body = txnBody(
            succeeded,
            [...responses, nested].map((given) => encoded(given, at)),
          );
          const expected = TxnResponse.encode(message(succeeded, [...responses, nested], at)).finish();
          expect(Buffer.from(joined(body)).equals(expected)).toBe(true);
        },
      ),
    );
  });
});
