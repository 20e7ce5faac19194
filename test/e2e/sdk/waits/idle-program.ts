// node idle-program.js IDLE ENDPOINT : does one thing, reports what would still keep the process running, and
// ends by itself.
import { createClient } from '@conclave/client';
import { writeSync } from 'node:fs';
import { setImmediate as turn } from 'node:timers/promises';
import { lastingResources } from '../lasting-resources.js';
import { idles, idlesAway } from './idles.js';

const [name = '', endpoint = ''] = process.argv.slice(2);
const client = createClient({
  endpoints: [endpoint],
  scope: 'global',
  config: { app: 'shop', env: 'dev', cache: false },
});
const idle = idles[name] ?? idlesAway[name];
if (idle === undefined) throw new Error(`there is no idle client that ${name}`);
await idle(client);
// Resources of the last subscription or answer are released within the next turns.
for (let turns = 0; turns < 5; turns += 1) await turn();
// The pipes belong to the output of the process. Node does not wait for them.
const kept = (await lastingResources()).filter((resource) => resource !== 'PipeWrap');
writeSync(1, `kept by ${JSON.stringify(kept)}\n`);
