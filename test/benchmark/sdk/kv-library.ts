import { createClient } from '@conclave/client';
import { Etcd3 } from 'etcd3';

/** The operations that applications need, through one client library. */
export interface KvLibrary {
  put(key: string, value: string): Promise<unknown>;
  get(key: string): Promise<unknown>;
  /** Takes an uncontended lock and releases it. */
  lockCycle(name: string): Promise<unknown>;
  close(): Promise<unknown>;
}

export type LibraryName = 'conclave' | 'etcd3';

export function openLibrary(name: LibraryName, address: string): KvLibrary {
  return name === 'conclave' ? openConclave(address) : openEtcd3(address);
}

/** @param create The `createClient` of another build of the SDK. */
export function openConclave(address: string, create = createClient): KvLibrary {
  const client = create({ endpoints: [address] });
  return {
    put: (key, value) => client.kv.put(key, value),
    get: async (key) => (await client.kv.get(key))?.value.toString(),
    lockCycle: async (name) => {
      const handle = await client.locks.mutex(name).acquire();
      await handle.release();
    },
    close: () => client.close(),
  };
}

/** Uses a lock as the documentation of etcd3 shows it, with a TTL. */
function openEtcd3(address: string): KvLibrary {
  const client = new Etcd3({ hosts: `http://${address}` });
  return {
    put: (key, value) => client.put(key).value(value).exec(),
    get: (key) => client.get(key).string(),
    lockCycle: async (name) => {
      const lock = client.lock(name).ttl(15);
      await lock.acquire();
      await lock.release();
    },
    close: () => Promise.resolve(client.close()),
  };
}
