import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { expect, it, onTestFinished, vi } from 'vitest';
import { ManualClock } from '../engine/platform/manual-clock.js';
import { MetricRegistry } from '../metrics/registry.js';
import { CenterSupervisor } from './center-supervisor.js';

const serving = "process.on('disconnect', () => process.exit()); process.send({ kind: 'ready' });";
const patience = { timeout: 30_000 };

function supervised(source: string) {
  const folder = mkdtempSync(join(tmpdir(), 'conclave-supervisor-'));
  const [program, directory] = [join(folder, 'center.mjs'), join(folder, 'center')];
  writeFileSync(program, source);
  const warnings: string[] = [];
  const clock = new ManualClock();
  const onKilled = vi.fn();
  const registry = new MetricRegistry();
  const center = new CenterSupervisor({
    version: '1',
    history: { releases: 1, auditDays: 1 },
    directory,
    index: undefined,
    logger: { info: () => undefined, warn: (...entry) => void warnings.push(JSON.stringify(entry)) },
    takeHttp2: (pipe) => pipe.destroy(),
    clock,
    onKilled,
    registry,
    program: pathToFileURL(program),
  });
  onTestFinished(async () => {
    await center.stop();
    rmSync(folder, { recursive: true });
  });
  const isServing = (): Promise<boolean> => center.ready().then(Boolean, () => false);
  return { center, program, directory, warnings, isServing, clock, onKilled, registry };
}

it('logs a folder that cannot be created, and starts once the cause is gone', async () => {
  const { center, directory, warnings, isServing } = supervised(serving);
  writeFileSync(directory, 'a file');
  await expect(center.ready()).rejects.toThrow('ENOTDIR');
  expect(warnings).toEqual([expect.stringMatching(/failed to start; retrying.*ENOTDIR/)]);
  rmSync(directory);
  await expect.poll(isServing, patience).toBe(true);
});

it('logs the output of a center that fails to start, and retries', async () => {
  const { center, program, warnings, isServing } = supervised("console.error('broken'); process.exit(3);");
  await expect(center.ready()).rejects.toThrow('exit code 3: broken');
  expect(warnings).toEqual([expect.stringMatching(/failed to start; retrying.*broken/)]);
  writeFileSync(program, serving);
  await expect.poll(isServing, patience).toBe(true);
});

it('restarts a center that exits while serving, without waiting for a request', async () => {
  const { center, warnings } = supervised("process.send({ kind: 'ready' }, () => process.exit(4));");
  await center.ready();
  await expect.poll(() => warnings.length, patience).toBeGreaterThan(1);
  expect(warnings[1]).toMatch(/"in-ms":400.*exit code 4/);
});

it('stops a center that never becomes ready', async () => {
  const { center, program, warnings } = supervised(
    "import { writeFileSync } from 'node:fs'; writeFileSync(process.argv[1] + '.runs', ''); process.on('disconnect', () => process.exit());",
  );
  const ready = center.ready().catch(() => 'rejected');
  await expect.poll(() => existsSync(`${program}.runs`), patience).toBe(true);
  await center.stop();
  expect([await ready, warnings]).toEqual(['rejected', []]);
});

it('replaces the folder of a killed member with a private one, and removes it on shutdown', async () => {
  const { center, directory } = supervised(serving);
  const run = join(directory, 'run');
  mkdirSync(run, { recursive: true, mode: 0o755 });
  writeFileSync(join(run, 'store.sock'), '');
  await center.ready();
  expect(statSync(run).mode & 0o777).toBe(0o700);
  await center.stop();
  expect(existsSync(run)).toBe(false);
});

/** Records its process ID and blocks its event loop. The timeout only keeps a failed test from leaving it behind. */
const hanging = `
  const { renameSync, writeFileSync } = await import('node:fs');
  writeFileSync(process.argv[1] + '.new', String(process.pid));
  renameSync(process.argv[1] + '.new', process.argv[1] + '.pid');
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 300_000);`;

it.each([
  ['while serving', `await new Promise((sent) => process.send({ kind: 'ready' }, sent)); ${hanging}`, true],
  ['before it is ready', hanging, false],
])('kills and replaces a center that hangs %s', async (_, source, becomesReady) => {
  const { center, program, warnings, isServing, clock, onKilled } = supervised(source);
  const first = isServing();
  if (becomesReady) await first;
  await expect.poll(() => existsSync(`${program}.pid`), patience).toBe(true);
  const pid = Number(readFileSync(`${program}.pid`, 'utf8'));
  writeFileSync(program, serving);
  clock.advance(becomesReady ? 31_000 : 121_000);
  expect(await first).toBe(becomesReady);
  await center.ready();
  await vi.waitFor(() => expect(() => process.kill(pid, 0)).toThrow('ESRCH'), patience);
  const event = becomesReady
    ? 'stopped responding.*no response to 30'
    : 'failed to start.*not ready after 120';
  expect(warnings).toEqual([expect.stringMatching(`${event} heartbeats`)]);
  expect(onKilled).toHaveBeenCalledOnce();
});

it('keeps a center that responds, and has its jobs until it exits', async () => {
  const { center, warnings, clock } = supervised(`
    let pings = 0;
    process.on('message', () => process.send({ kind: 'heartbeat', jobs: [{ lastSuccessAt: ++pings }] }));
    ${serving}`);
  await center.ready();
  expect(center.jobs()).toBeUndefined();
  for (let pings = 20; pings <= 140; pings += 20) {
    clock.advance(20_000);
    await expect.poll(() => center.jobs(), patience).toEqual([{ lastSuccessAt: pings }]);
  }
  await center.stop();
  expect([center.jobs(), warnings, clock.pending]).toEqual([undefined, [], 0]);
});

it('starts the center with a listener for SIGUSR1, so that the signal opens no debugger', async () => {
  const { center } = supervised(`if (process.listenerCount('SIGUSR1') === 0) process.exit(1); ${serving}`);
  await expect(center.ready()).resolves.toContain('center.sock');
});

it('shows a center as down in the metrics while it hangs, and counts its restart', async () => {
  const { center, clock, registry } = supervised(`
    const samples = [{ name: 'conclave_center_up', labels: {}, value: 1 }];
    process.once('message', () => process.send({ kind: 'heartbeat', samples }));
    ${serving}`);
  const values = (): number[] =>
    ['needed', 'up', 'restarts_total'].map((name) => registry.total(`conclave_center_${name}`));
  expect(values()).toEqual([0, 0, 0]);
  await center.ready();
  clock.advance(1_000);
  await expect.poll(values, patience).toEqual([1, 1, 0]);
  clock.advance(6_000);
  expect(values()).toEqual([1, 0, 0]);
  clock.advance(25_000);
  expect(values()).toEqual([1, 0, 1]);
});
