import { type ExitTask, type ThreadData } from './thread.js';

/** An unreachable store must not delay an exit. The report then expires by itself. */
const connectMs = 1_000;

/** Each task loads only its own code, because the main thread waits for it. */
export async function runTask({ conclaveTask: task }: ThreadData): Promise<void> {
  if (task.kind === 'schema') return (await import('./config-factories.js')).serveChecks(task);
  return removeReports(task).finally(() => {
    Atomics.store(task.done, 0, 1);
    Atomics.notify(task.done, 0);
  });
}

async function removeReports({ rows }: ExitTask): Promise<void> {
  const { createClient } = await import('../client.js');
  const { markEnding } = await import('../config/reporting/row-placement.js');
  const client = createClient({ onWarning: () => undefined });
  await client.ready({ timeout: connectMs });
  for (const { key, lease } of rows) {
    const row = await client.kv.get(key);
    if (row !== null) await markEnding(client.kv, { key, lease }, row.text, 'stopping');
    await client.leases.revoke(lease);
  }
}
