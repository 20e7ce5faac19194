// A worker on any release of the SDK. It takes turns at a mutex, a write lock and an election until its parent
// disconnects it, and lets the parent, which is the protected resource, check each turn.
// It is a separate process because the test runner resolves @conclave packages to their sources.
//   node scope-worker.js SDK_URL CLIENT_OPTIONS_AS_JSON
import { setTimeout as sleep } from 'node:timers/promises';
import { type ClientOptions, type createClient, type Held } from '@conclave/client';

export interface TurnMessage {
  readonly resource: string;
  readonly step: 'enter' | 'leave';
  readonly token: string;
  readonly clusterId: string;
}

const [sdkUrl, options] = process.argv.slice(2);
const sdk = (await import(sdkUrl)) as { readonly createClient: typeof createClient };
const client = sdk.createClient(JSON.parse(options) as ClientOptions);
const acknowledgements = new Map<unknown, () => void>();
let isStopping = false;

process.on('disconnect', () => process.exit());
process.on('message', (message) => {
  if (message === 'stop') isStopping = true;
  else acknowledgements.get(message)?.();
});

/** Waits for the acknowledgement, so that the parent sees the steps of all workers in their true order. */
function report(resource: string, step: TurnMessage['step'], held: Held): Promise<void> {
  const { token, clusterId } = held.fence();
  return new Promise((resolve) => {
    acknowledgements.set(resource, resolve);
    process.send?.({ resource, step, token: `${token}`, clusterId: `${clusterId}` } satisfies TurnMessage);
  });
}

async function takeTurns(
  resource: string,
  run: (turn: (held: Held) => Promise<void>) => Promise<void>,
): Promise<void> {
  while (!isStopping)
    await run(async (held) => {
      await report(resource, 'enter', held);
      await sleep(3);
      await report(resource, 'leave', held);
    });
}

await Promise.all([
  takeTurns('mutex', (turn) => client.locks.mutex('invoice/1').run(turn)),
  takeTurns('rwlock', (turn) => client.locks.rwlock('ledger').write.run(turn)),
  takeTurns('election', (turn) => client.elections.election('jobs').runAsLeader(turn)),
]);
await client.close();
process.exit();
