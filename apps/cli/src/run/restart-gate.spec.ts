import { UnavailableError } from '@conclave/client';
import { fakeConclave, type FakeConclave } from '@conclave/client/testing';
import { of, throwError } from 'rxjs';
import { beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest';
import { RestartGate } from './restart-gate.js';
import { RestartRecord } from './restart-record.js';
import { RestartTurns } from './restart-turns.js';
import { type RunHost } from './run-host.js';
import { type StartProgress } from './start-signs.js';
import { StartWatch, type WatchedStart } from './start-watch.js';

let conclave: FakeConclave;
let restarted: string[];
let logged: string[];
beforeEach(() => void ([conclave, restarted, logged] = [fakeConclave(), [], []]));

const now = () => conclave.clock.monotonic();
const wait = (ms: number, signal: AbortSignal) =>
  new Promise<void>((resolve, reject) => {
    signal.throwIfAborted();
    const abort = () => reject(new Error('aborted'));
    conclave.clock.setTimer(ms, () => resolve(signal.removeEventListener('abort', abort)));
    signal.addEventListener('abort', abort);
  });

/** An instance that wants to restart for a release. It keeps its turn until `end`. */
async function instance(
  name: string,
  { awaitsConfirmation = true, isDenied = false, uptimeMs = 600_000 } = {},
) {
  const client = conclave.client();
  let elapsedMs = 0;
  const record = new RestartRecord(
    client,
    { env: 'prod', app: 'shop', command: ['server'] },
    () => now() + elapsedMs,
  );
  elapsedMs = uptimeMs;
  if (isDenied) record.state$ = () => throwError(() => new Error('permission denied'));
  const turns = new RestartTurns({
    mutex: client.locks.mutex('run'),
    trafficMutex: client.locks.mutex('traffic'),
    staggerMs: 60_000,
    isLimitPausable: awaitsConfirmation,
    random: () => 0.5,
    now,
    wait,
  });
  const log = (line: string) => void logged.push(line);
  const gate = new RestartGate({ record, turns, awaitsConfirmation, log, wait });
  const turn = gate.take('release', new AbortController().signal).then((taken) => {
    if (taken) restarted.push(name);
    return taken;
  });
  await conclave.advance('1s');
  return { gate, end: async () => (await turn)?.end(), turn };
}

describe('restarts for one release', () => {
  it('wait for the first instance to confirm it, and are staggered from then on', async () => {
    const [first] = [await instance('a'), await instance('b'), await instance('c')];
    await conclave.advance('10m');
    expect(restarted).toEqual(['a']);
    await first.gate.report('release', 'confirmed');
    await first.end();
    await conclave.advance('40s');
    expect(restarted).toEqual(['a', 'b']);
    await conclave.advance('10s');
    expect(restarted).toEqual(['a', 'b', 'c']);
  });

  it('end with any failure, which no later success undoes', async () => {
    const [first, second] = [await instance('a'), await instance('b'), await instance('c')];
    await first.gate.report('release', 'confirmed');
    await first.end();
    await conclave.advance('5s');
    await second.gate.report('release', 'failed');
    await first.gate.report('release', 'started');
    await second.end();
    await instance('d');
    await conclave.advance('10m');
    expect(restarted).toEqual(['a', 'b']);
  });

  it('begin with the instance that is still down from the release before', async () => {
    const [down, serving] = [await instance('a'), await instance('b')];
    const { signal } = new AbortController();
    void serving.gate.take('correction', signal).then(() => restarted.push('b corrected'));
    await conclave.advance('2m');
    void down.gate.take('correction', signal, await down.turn).then(() => restarted.push('a corrected'));
    await conclave.advance('1s');
    await down.end();
    await conclave.advance('10m');
    expect(restarted).toEqual(['a', 'a corrected']);
  });

  it('continue when a replacement of the first instance has started with it', async () => {
    const [first, second] = [await instance('a'), await instance('b')];
    await first.end();
    await conclave.advance('10m');
    expect(restarted).toEqual(['a']);
    await second.gate.report('release', 'started');
    await conclave.advance('1s');
    expect(restarted).toEqual(['a', 'b']);
  });

  it('pass to one instance that has started since the first one began, as in a rollout', async () => {
    const [first] = [await instance('a'), await instance('b')];
    await conclave.advance('20s');
    await first.end();
    const [replacement] = [
      await instance('c', { uptimeMs: 5_000 }),
      await instance('d', { uptimeMs: 5_000 }),
    ];
    await replacement.end();
    await conclave.advance('10m');
    expect(restarted).toEqual(['a', 'c']);
  });

  it.each([
    ['is retried after an outage', new UnavailableError('no leader'), ['a', 'b'], 0],
    ['warns of a permanent error', new Error('permission denied'), ['a'], 1],
  ])('have a takeover that %s', async (_, error, expected, warnings) => {
    const first = await instance('a');
    await conclave.advance('20s');
    await first.end();
    const failing = vi.spyOn(RestartRecord.prototype, 'takeOverEarlier').mockRejectedValueOnce(error);
    onTestFinished(() => failing.mockRestore());
    await instance('b', { uptimeMs: 5_000 });
    await conclave.advance('2m');
    expect(restarted).toEqual(expected);
    expect(logged.filter((line) => line.includes(error.message))).toHaveLength(warnings);
  });

  it.each([{ awaitsConfirmation: false }, { isDenied: true }])(
    'are only staggered with %j',
    async (options) => {
      await instance('a');
      await instance('b', options);
      await conclave.advance('60s');
      expect(restarted).toEqual(['a', 'b']);
    },
  );
});

const healthyFrom = (ms: number) => () =>
  Promise.resolve({ healthy: now() >= ms, reason: '--health exited with 1' });

interface Start {
  readonly health?: WatchedStart['health'];
  readonly progress?: () => StartProgress;
}

it.each<[string, Start, number, string | undefined]>([
  ['the default of --settle', {}, 30, undefined],
  ['--health', { health: healthyFrom(20_000), progress: () => 'up' }, 20, undefined],
  [
    'three failed checks after that time',
    { health: healthyFrom(90_000) },
    34,
    'not up after 35000 ms: --health exited with 1',
  ],
  [
    'a module, although --health has passed',
    { health: healthyFrom(0), progress: () => (now() >= 90_000 ? 'up' : 'unmarked') },
    90,
    undefined,
  ],
  [
    'a module, but not for ever',
    { progress: () => 'unmarked' },
    330,
    'had not started 5 minutes after --settle',
  ],
])('a start waits for %s', async (_, { health, progress = () => 'unknown' }, seconds, problem) => {
  const signs = {
    get progress() {
      return progress();
    },
    get isStarting() {
      return progress() === 'unmarked';
    },
    hasStarted: false,
  };
  const watch = new StartWatch({ signs, presumedMs: 35_000, now, wait: wait as RunHost['wait'] });
  const result = watch
    .untilUp({ startedAt: -5_000, health }, new AbortController().signal)
    .then((each) => [now(), each]);
  await conclave.advance('6m');
  expect(await result).toEqual([seconds * 1_000, problem && expect.stringContaining(problem)]);
});

it.each([
  ['failed', true, 1],
  ['confirmed', true, 1],
  ['started', true, 0],
  ['failed', false, 0],
] as const)(
  'a lost %s result (others wait: %s) logs %i warnings',
  async (result, awaitsConfirmation, count) => {
    const lines: string[] = [];
    const reject = () => Promise.reject(new Error('permission denied'));
    const context = { record: { report: reject, reportStart: reject }, awaitsConfirmation };
    const gate = new RestartGate({ ...context, log: (line: string) => lines.push(line) } as never);
    await gate.report('1', result);
    expect(lines).toEqual(Array(count).fill(expect.stringContaining(`is ${result} (permission denied)`)));
  },
);

it('warns if the store rejects the write that holds other instances back', async () => {
  const record = { state$: () => of('confirmed'), reopen: () => Promise.reject(new Error('no space')) };
  const log = (line: string) => logged.push(line);
  const gate = new RestartGate({ record, awaitsConfirmation: true, log } as never);
  gate.holdBack('1', new AbortController().signal);
  await expect.poll(() => logged).toEqual([expect.stringContaining('the restart is late (no space)')]);
});
