import { parentPort } from 'node:worker_threads';
import { type KvStore } from '../base/kv-store.js';
import { type ConclaveClient } from '../client.js';
import { processClock, renewWhileBlocked, type SharedLease } from '../instance/standby-renewals.js';
import { type StandbyTask, type ThreadData } from './thread.js';

/** Each task loads only its own code, because the main thread waits for it. */
export async function runTask({ conclaveTask: task }: ThreadData): Promise<void> {
  if (task.kind === 'schema') return (await import('./config-factories.js')).serveChecks(task);
  standBy(task);
}

async function connect(): Promise<ConclaveClient> {
  const { assembleClient } = await import('../client.js');
  return assembleClient({ onWarning: () => undefined });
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
