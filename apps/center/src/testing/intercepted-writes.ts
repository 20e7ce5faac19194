import { type ConclaveClient, type TxnResult } from '@conclave/client';

/** Decides what happens to one transaction that writes. `send` passes it to the store. */
export type Interception = (send: () => Promise<TxnResult>) => Promise<TxnResult>;

/** Routes a client's writing transactions through a function. Reads pass. */
export function interceptWrites(client: Pick<ConclaveClient, 'kv'>, intercept: Interception): void {
  const create = client.kv.txn.bind(client.kv);
  client.kv.txn = () => {
    const txn = create();
    const commit = txn.commit.bind(txn);
    txn.commit = (options) => {
      const isRead = txn.toRequest().success.every(({ request }) => request?.$case === 'request_range');
      return isRead ? commit(options) : intercept(() => commit(options));
    };
    return txn;
  };
}
