import { Buffer } from 'node:buffer';
import { etcdserverpb as pb, type mvccpb } from '@conclave/protocol';
import { type FakeEvent } from '../../libs/client/src/memory/fake-mvcc.js';
import { covers } from '../../libs/client/src/memory/fake-requests.js';
import { type FakeStore } from '../../libs/client/src/memory/fake-store.js';

/** Reports, elections and the purge's checkpoint. Running clients rewrite these rows, also after a restore. */
const ownedByClients = /^\/conclave\/(instances\/|drivers\/|instances-checked$)/;

const everything = pb.RangeRequest.create({ key: Buffer.of(0), range_end: Buffer.of(0) });

export type Rows = ReadonlyMap<string, mvccpb.KeyValue>;

const lastRead = new WeakMap<FakeStore, { readonly revision: bigint; readonly rows: Rows }>();

export async function readRows(store: FakeStore): Promise<Rows> {
  const { revision } = store;
  const last = lastRead.get(store);
  if (last?.revision === revision) return last.rows;
  const { kvs } = await store.range(everything);
  const all = kvs.map((kv) => [kv.key.toString(), kv] as const);
  const rows = new Map(all.filter(([key]) => !ownedByClients.test(key)));
  lastRead.set(store, { revision, rows });
  return rows;
}

/**
 * Restores rows under running clients, as `conclave snapshot restore` does: each row has its saved revisions, the
 * store's revision moves forward, and watches find their history compacted. So requests that name a revision stay
 * valid, and caches by revision stay correct.
 *
 * @param isRestored Selects among the changed and deleted rows. Added ones are always deleted.
 * @returns whether anything was restored (resolves).
 */
export async function restoreRows(
  store: FakeStore,
  saved: Rows,
  isRestored: (key: string) => boolean,
): Promise<boolean> {
  const now = await readRows(store);
  const added = [...now].filter(([key]) => !saved.has(key)).map(([, kv]) => kv);
  const changed = [...saved]
    .filter(([key, kv]) => isRestored(key) && now.get(key)?.mod_revision !== kv.mod_revision)
    .map(([, kv]) => kv);
  if (added.length + changed.length === 0) return false;
  for (const { lease } of changed) {
    if (lease !== 0n && !store.liveLeases.includes(lease)) await store.leaseGrant({ ID: lease, TTL: 3_600n });
  }
  store.write((mvcc, written) => {
    for (const { key } of added) mvcc.deleteRange(pb.DeleteRangeRequest.create({ key }), written);
    for (const kv of changed) {
      mvcc.put(pb.PutRequest.create(kv), written);
      Object.assign(written.events.at(-1)!.kv, kv);
    }
  });
  compactWatchesOf(store, changed);
  return true;
}

/**
 * Drops the events that a restore has undone. The store in memory scans its whole history for each watch and write,
 * so thousands of attempts would slow it down.
 */
export function forgetEventsAfter(store: FakeStore, revision: bigint): void {
  store.write((mvcc) => {
    const log = Reflect.get(mvcc, 'log') as FakeEvent[];
    const recent = log.splice(log.findLastIndex((event) => event.revision <= revision) + 1);
    log.push(...recent.filter(({ kv }) => ownedByClients.test(kv.key.toString())));
  });
}

/** An event cannot carry an old revision, so these watches must resume after the restore. */
function compactWatchesOf(store: FakeStore, changed: readonly mvccpb.KeyValue[]): void {
  const revision = store.write((mvcc) => (mvcc.revision += 1n));
  for (const watch of store.watchers) {
    const { created } = watch;
    if (created === undefined || !changed.some(({ key }) => covers(created.key, created.range_end, key)))
      continue;
    watch.inject({ canceled: true, compact_revision: revision });
    watch.cancel();
  }
}
