// A worker without a framework. Start several of them: they pay invoices in turns, and one of them writes the
// report.
import { createClient, isConclaveError, type Leadership, type LockHandle, op } from '@conclave/client';
import { setTimeout as pause } from 'node:timers/promises';

const client = createClient({
  endpoints: (process.env['CONCLAVE_ENDPOINTS'] ?? '127.0.0.1:2379').split(','),
  config: { app: 'worker', env: 'dev' },
  scope: 'app', // other apps and environments have their own locks and leaders
});
const ending = new AbortController();
for (const name of ['SIGINT', 'SIGTERM'] as const) process.once(name, () => ending.abort());

function say(text: string): void {
  process.stdout.write(`worker ${process.pid}: ${text}\n`);
}

/** An unreachable store, or a lost lock, ends one turn of the work but not the worker. */
function goOn(error: unknown): void {
  if (ending.signal.aborted || !isConclaveError(error)) throw error;
  say(`${error.name}: ${error.message}`);
}

// The newest value of the configuration.
let batchSize = 2;
const decode = (value: Uint8Array): number => Number(new TextDecoder().decode(value));
const following = client.config
  .value$('config/batch-size', { codec: { decode }, default: batchSize })
  .subscribe((value) => {
    batchSize = value;
    say(`batch size ${value}`);
  });

/**
 * One worker at a time pays. The store itself refuses the write of a worker that has lost the lock, with a
 * FencedOffError.
 */
async function payBatch(held: LockHandle): Promise<void> {
  const before = await client.kv.get('invoices/paid');
  const paid = Number(before?.text ?? '0') + batchSize;
  await held.guardTxn((txn) => txn.do(op.put('invoices/paid', String(paid))));
  say(`paid up to ${paid} under token ${held.token}`);
}

async function payUntilEnd(): Promise<void> {
  while (!ending.signal.aborted) {
    await client.locks.mutex('invoices').run(payBatch, { signal: ending.signal }).catch(goOn);
    await pause(500, undefined, { signal: ending.signal });
  }
}

async function report(leadership: Leadership): Promise<void> {
  leadership.assertHeld('1s');
  const paid = await client.kv.get('invoices/paid');
  say(`report: ${paid?.text ?? 0} invoices paid`);
}

/**
 * Runs in the leading worker. `stopping` aborts when the work should finish; the leadership is still held
 * then.
 */
async function reportWhileLeading(): Promise<void> {
  await client.elections.election('report').runAsLeader(
    async (leadership) => {
      say(`leads, term ${leadership.term}`);
      while (!leadership.stopping.aborted) {
        await report(leadership).catch(goOn);
        await pause(1_000, undefined, { signal: leadership.stopping }).catch(() => undefined);
      }
    },
    { signal: ending.signal },
  );
}

function isEnding(error: unknown): void {
  if (!ending.signal.aborted) throw error;
}

await Promise.all([payUntilEnd().catch(isEnding), reportWhileLeading().catch(isEnding)]);
following.unsubscribe();
await client.close();
say('ended: locks released, leadership resigned, leases revoked');
