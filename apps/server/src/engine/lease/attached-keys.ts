import { type Backend, type ByteString } from '../backend/backend.js';
import { afterPrefix, encodeLeaseId, leaseIdBytes } from './lease-row.js';

const keysAtOnce = 512;

/** The keys that are attached to a lease, sorted: at most `limit` of them, from a key on. */
export function attachedKeys(
  backend: Backend,
  id: bigint,
  from: ByteString = '',
  limit = Infinity,
): ByteString[] {
  const prefix = encodeLeaseId(id);
  const keys: ByteString[] = [];
  backend.scan(
    'leaseKey',
    prefix + from,
    afterPrefix(prefix),
    {},
    (row) => keys.push(row.slice(leaseIdBytes)) < limit,
  );
  return keys;
}

/** Detaches the keys of a lease one by one, in order. No scan is open between two keys, so the caller may pause. */
export function* detachAll(backend: Backend, id: bigint): Generator<ByteString> {
  const prefix = encodeLeaseId(id);
  for (let from = ''; ;) {
    const keys = attachedKeys(backend, id, from, keysAtOnce);
    for (const key of keys) {
      backend.delete('leaseKey', prefix + key);
      yield key;
    }
    if (keys.length < keysAtOnce) return;
    from = `${keys[keysAtOnce - 1]}\0`;
  }
}
