import { createClient } from '../client.js';
import { markStopping } from '../config/reporting/row-placement.js';
import { type ExitTask, type ThreadData } from './thread.js';

/** An unreachable store must not delay an exit. The report then expires by itself. */
const connectMs = 1_000;

export function runTask({ conclaveTask: task }: ThreadData): Promise<void> {
  return removeReports(task).finally(() => {
    Atomics.store(task.done, 0, 1);
    Atomics.notify(task.done, 0);
  });
}

async function removeReports({ rows }: ExitTask): Promise<void> {
  const client = createClient({ onWarning: () => undefined });
  await client.ready({ timeout: connectMs });
  for (const { key, lease } of rows) {
    const row = await client.kv.get(key);
    if (row !== null) await markStopping(client.kv, key, row.text, lease);
    await client.leases.revoke(lease);
  }
}
