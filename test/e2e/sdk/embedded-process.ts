/**
 * Starts members and clients, uses and stops them, and reports what is left. The process must end by itself.
 * If something keeps it running, its parent notices that.
 */
import { startEmbedded } from '@conclave/client/testing';
import { lastingResources } from './lasting-resources.js';

const [directory] = process.argv.slice(2);
// Standard output is opened on first use and stays open, so it must not count as a leak.
process.stdout.write('');
const idle = process.getActiveResourcesInfo();
const before = performance.now();
const first = await startEmbedded();
const startedMs = performance.now() - before;
const members = [
  first,
  await startEmbedded({ port: 0 }),
  await startEmbedded({ directory: directory ?? '' }),
];
for (const member of members) {
  const client = member.client();
  await client.locks.mutex('a').run(async () => {
    await client.kv.put('k', 'v');
  });
  // This subscription is left open on purpose, for `stop` to close.
  client.watch.state('k').subscribe({ error: () => undefined });
  await client.ready();
}
await Promise.all(members.map((member) => member.stop()));
await new Promise((resolve) => setImmediate(resolve));
const left = (await lastingResources()).filter((resource) => !idle.includes(resource));
process.stdout.write(`${JSON.stringify({ startedMs: Math.round(startedMs), left })}\n`);
