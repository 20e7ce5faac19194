import { etcdserverpb as pb } from '@conclave/protocol';

export interface UnsentTxn {
  toRequest(): pb.TxnRequest;
}

/** Encodes a transaction for the exit thread, which cannot load the protocol. */
export function encodedTxn(txn: UnsentTxn): Uint8Array {
  return pb.TxnRequest.encode(txn.toRequest()).finish();
}
