import { parentPort } from 'node:worker_threads';
import { type KvStore } from '../base/kv-store.js';
import { type ConclaveClient } from '../client.js';
import { processClock, renewWhileBlocked, type SharedLease } from '../config/reporting/standby-renewals.js';
import { type ExitTask, type StandbyTask, type ThreadData } from './thread.js';

/** An unreachable store must not delay an exit. The report then expires by itself. */
const connectMs = 1_000;

/** Each task loads only its own code, because the main thread waits for it. */
export async function runTask({ conclaveTask: task }: ThreadData): Promise<void> {
  if (task.kind === 'schema') return (await import('./config-factories.js')).serveChecks(task);
  if (task.kind === 'standby') return standBy(task);
  return removeReports(task).finally(() => {
    Atomics.store(task.done, 0, 1);
    Atomics.notify(task.done, 0);
  });
}

async function connect(): Promise<ConclaveClient> {
  const { createClient } = await import('../client.js');
  return createClient({ onWarning: () => undefined });
}

/** Most starts need no renewal, so the SDK loads and connects only for the first. */
function standBy({ endsAt }: StandbyTask): void {
  let client: Promise<ConclaveClient> | undefined;
  const store = async (): Promise<KvStore> => (await (client ??= connect())).store;
  parentPort?.on(
    'message',
    (lease: SharedLease) => void renewWhileBlocked(lease, endsAt, processClock, store),
  );
}

async function removeReports({ rows }: ExitTask): Promise<void> {
  const { markEnding } = await import('../config/reporting/row-placement.js');
  const client = await connect();
  await client.ready({ timeout: connectMs });
  for (const { key, lease } of rows) {
    const row = await client.kv.get(key);
    if (row !== null) await markEnding(client.kv, { key, lease }, row.text, 'stopping');
    await client.leases.revoke(lease);
  }
}
