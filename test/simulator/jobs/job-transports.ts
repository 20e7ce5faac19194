import { hostname } from 'node:os';
import { type Transport, type TransportFactory } from '@conclave/client';
import { etcdserverpb } from '@conclave/protocol';

const { TxnRequest, TxnResponse } = etcdserverpb;

type Txn = etcdserverpb.TxnRequest;
type Put = etcdserverpb.PutRequest;

/** Changes each transaction that a client sends, and each value that it reads in one. */
export function changeTransactions(
  transports: TransportFactory,
  change: (txn: Txn) => Txn,
  read: (value: Buffer) => Buffer = (value) => value,
): TransportFactory {
  return (endpoint, options) => {
    const inner = transports(endpoint, options);
    const unary: Transport['unary'] = async (path, bytes, given) => {
      if (!path.endsWith('/Txn')) return inner.unary(path, bytes, given);
      const request = TxnRequest.encode(change(TxnRequest.decode(bytes))).finish();
      const result = TxnResponse.decode(await inner.unary(path, request, given));
      for (const { response } of result.responses)
        for (const kv of response?.$case === 'response_range' ? response.value.kvs : [])
          Object.assign(kv, { value: read(kv.value) });
      return TxnResponse.encode(result).finish();
    };
    return { unary, stream: (...given) => inner.stream(...given), close: () => inner.close() };
  };
}

export function withPuts(txn: Txn, change: (put: Put) => Put): Txn {
  const success = txn.success.map(({ request }) => ({
    request: request?.$case === 'request_put' ? { ...request, value: change(request.value) } : request,
  }));
  return { ...txn, success };
}

export function replaced(value: Buffer, text: string, replacement: string): Buffer {
  return Buffer.from(value.toString().replaceAll(text, replacement));
}

/** Stores `name` for the SDK's `host:pid`, which all simulated instances share and which varies between runs. */
export function namedAs(transports: TransportFactory, name: string): TransportFactory {
  const real = `${hostname()}:${process.pid}`;
  const rename = (put: Put): Put => ({ ...put, value: replaced(put.value, real, name) });
  return changeTransactions(
    transports,
    (txn) => withPuts(txn, rename),
    (value) => replaced(value, name, real),
  );
}
