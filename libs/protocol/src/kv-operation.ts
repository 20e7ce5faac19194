import { type Compare_CompareResult, type Compare_CompareTarget } from './generated/rpc.js';

/** The keys of a request, with one character per byte. An empty `rangeEnd` means the single key. */
export interface KeySpan {
  readonly key: string;
  readonly rangeEnd: string;
}

/** An etcdserverpb.RangeRequest. Negative limits and revisions are 0, and none is above the largest safe integer. */
export interface RangeOperation extends KeySpan {
  readonly limit: number;
  readonly revision: number;
  readonly sortOrder: number;
  readonly sortTarget: number;
  readonly serializable: boolean;
  readonly keysOnly: boolean;
  readonly countOnly: boolean;
  readonly minModRevision: number;
  readonly maxModRevision: number;
  readonly minCreateRevision: number;
  readonly maxCreateRevision: number;
}

/** An etcdserverpb.PutRequest. The value is a view of the encoded request. */
export interface PutOperation {
  readonly key: string;
  readonly keyLength: number;
  readonly value: Uint8Array;
  readonly valueLength: number;
  readonly lease: bigint;
  readonly prevKv: boolean;
  readonly ignoreValue: boolean;
  readonly ignoreLease: boolean;
}

/** An etcdserverpb.DeleteRangeRequest. */
export interface DeleteOperation extends KeySpan {
  readonly prevKv: boolean;
}

/** An etcdserverpb.Compare. An operand that does not fit the target counts as absent. */
export interface Comparison extends KeySpan {
  readonly result: Compare_CompareResult;
  readonly target: Compare_CompareTarget;
  /** The version, revision or lease to compare with. */
  readonly number: bigint;
  /** The value to compare with, a view of the encoded request. */
  readonly value: Uint8Array;
}

/** An etcdserverpb.TxnRequest. */
export interface TxnOperation {
  readonly compare: readonly Comparison[];
  readonly success: readonly KvOperation[];
  readonly failure: readonly KvOperation[];
}

/** An etcdserverpb.RequestOp. */
export type KvOperation =
  | { readonly kind: 'range'; readonly request: RangeOperation }
  | { readonly kind: 'put'; readonly request: PutOperation }
  | { readonly kind: 'delete'; readonly request: DeleteOperation }
  | { readonly kind: 'txn'; readonly request: TxnOperation }
  | { readonly kind: 'empty'; readonly request: undefined };
