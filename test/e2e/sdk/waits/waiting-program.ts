// node waiting-program.js WAIT ENDPOINT MARK away|restart : waits for one thing, reports that, and ends by
// itself.
import { createClient } from '@conclave/client';
import { writeSync } from 'node:fs';
import { filter, firstValueFrom } from 'rxjs';
import { type WaitWorld } from './wait-world.js';
import { follows, waits } from './waits.js';

const [name = '', endpoint = '', mark = '', scenario = ''] = process.argv.slice(2);
const say = (line: string): void => void writeSync(1, `${line}\n`);
let outcome = 'ended while it waited';
process.on('exit', () => say(outcome));

const client = createClient({
  endpoints: [endpoint],
  requestTimeout: '60s',
  retry: { base: 50, max: 200 },
  retryBudget: 1_000,
  scope: 'global',
  config: { app: 'shop', env: 'dev', cache: false, start: { timeout: '60s' } },
  onWarning: () => undefined,
});

const world: WaitWorld = {
  client,
  endpoint,
  mark,
  away: async () => {
    if (scenario === 'away') return;
    say('prepared');
    await firstValueFrom(client.connection$.pipe(filter(({ kind }) => kind === 'suspended')));
  },
  // A listener for a signal does not keep the process running.
  back: new Promise((resolve) => process.once('SIGUSR2', () => resolve())),
};

const wait = waits[name];
if (wait === undefined) throw new Error(`there is no wait ${name}`);
if (scenario === 'restart') await client.ready();
const waiting = wait(world);
if (scenario === 'away' || name in follows) say('prepared');
try {
  await waiting;
  outcome = 'settled';
} catch (error) {
  outcome = `rejected: ${String(error)}`;
}
