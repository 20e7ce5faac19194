import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { AdoptionFixture, preload } from './adoption-fixture.js';

/** Opens two clients, of which the second rejects a value. Each line of its input closes one. */
const program = `
import { configClass, createClient } from '@conclave/client';
import { createInterface } from 'node:readline';
const clients = [createClient(), createClient()];
await clients[0].locks.mutex('migration').run(async () => {});
const validate = (value) => (value.PORT === 'none' ? { violations: ['PORT: must be a number'] } : { value });
await clients[1].config.ref(configClass({ name: 'Settings', namespace: 'env', validate }));
console.log('{}');
for await (const _ of createInterface({ input: process.stdin })) {
  await clients.shift().close();
  console.log('{}');
}`;

/** Sends itself requests, which fail with the wrong value. */
const server = `
import { createServer, get } from 'node:http';
const server = createServer((_, response) => response.writeHead(process.env.DB_FILE === 'wrong' ? 500 : 200).end());
server.listen(0, '127.0.0.1', () => {
  setInterval(() => get({ host: '127.0.0.1', port: server.address().port }, (response) => response.resume()), 50);
  console.log('{}');
});`;

let fixture: AdoptionFixture;

beforeAll(async () => {
  fixture = await AdoptionFixture.start(({ project }) => {
    mkdirSync(join(project, 'example'));
    writeFileSync(join(project, 'example/main.mjs'), program);
    writeFileSync(join(project, 'example/server.mjs'), server);
    writeFileSync(join(project, 'example/.env.example'), 'PORT=\nDB_FILE=\nJWT_SECRET=\n');
  });
});
afterAll(() => fixture.end());

async function start(name: string) {
  const app = await fixture.adopt(name);
  const reports = await fixture.recordReports(name);
  const running = app.preloaded('main.mjs', { CONCLAVE_START_TIMEOUT: '60s' });
  await running.json(0);
  await expect.poll(async () => (await app.instances())[0]?.build).toContain('+');
  return { app, running, reports };
}

it('the clients of a process are one instance, until the last has closed and the preload reports again', async () => {
  const { app, running, reports } = await start('shop');
  const [{ startedAt, capabilities }] = await app.instances();
  expect(capabilities).not.toContain('preload');
  await app.set({ PORT: 'none' });
  expect((await app.conclave('config release shop/env --check').exits(5)).output).toContain(
    'PORT: must be a number',
  );
  running.write();
  await running.json(1);
  expect((await app.instances()).map((each) => [each.startedAt, each.phase])).toEqual([
    [startedAt, undefined],
  ]);
  await app.conclave('config release shop/env --check').exits(5);
  running.write();
  await running.json(2);
  await expect.poll(async () => (await app.instances())[0]?.startedAt ?? 0).toBeGreaterThan(startedAt!);
  expect((await app.instances())[0].capabilities).toContain('preload');
  expect((await reports()).filter((key) => !key.includes('/_'))).toHaveLength(1);
});

it('a preloaded process with clients announces its stop', async () => {
  const { running } = await start('blog');
  running.signal('SIGTERM');
  await running.exits('SIGTERM');
  const phases = async () =>
    (await fixture.center.instances('dev', 'blog', { missing: true })).map(({ phase }) => phase);
  // An unannounced report would stay for at least 10 s, and then be listed as missing.
  await expect
    .poll(async () => (await phases()).filter((phase) => phase !== 'stopping'), {
      timeout: 8_000,
      interval: 200,
    })
    .toEqual([]);
});

it('the requests of a preloaded command abort a rollout that restarts it under conclave run', async () => {
  const app = await fixture.adopt('site');
  const line = `run --restart --pass-credentials --settle 100ms --start-timeout=60s -- node ${preload.join(' ')} server.mjs`;
  await Promise.all([1, 2].map(() => app.start(['node', fixture.member.program, ...line.split(' ')]).json()));
  const preview = () =>
    fixture.center.rollouts.preview({
      env: 'dev',
      documents: [{ app: 'site', namespace: 'env' }],
      plan: { steps: ['1'] },
    });
  await expect.poll(preview, { interval: 400 }).toMatchObject({ eligible: 2, uncounted: 0 });
  await app.set({ DB_FILE: 'wrong' });
  const { output } = await app
    .conclave('config release site/env --rollout 1,100% --bake 30s --wait')
    .exits(5);
  expect(output).toMatch(
    /aborted at step 1 of 2 .* all routes: (\d+) of \1 failed on the canary, 0 of \d+ elsewhere/,
  );
});
