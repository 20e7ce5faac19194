import { CenterError, type Progress } from '@conclave/center-api';
import { expect, it } from 'vitest';
import { progressLines, waitForInstances } from './release-progress.js';

const name = { app: 'shop', namespace: 'billing' };
const outcome = {
  env: 'prod',
  revision: '9',
  documents: [{ ...name, release: '2', changes: [], instances: 1 }],
};
const none = { ...name, release: '2', applied: 0, pending: 0, rejected: 0, laggards: [] };
const unavailable = new CenterError({ code: 'unavailable', message: 'restarting' });

/** The last response is repeated. Time passes only while the command waits. */
function wait(...responses: (Progress | Error)[]) {
  let now = 0;
  const terminal = { now: () => now, wait: async (ms: number) => void (now += ms), tell: () => undefined };
  const progress = () => {
    const response = responses.length > 1 ? responses.shift()! : responses[0]!;
    return response instanceof Error ? Promise.reject(response) : Promise.resolve(response);
  };
  const target = { fraction: 1, timeoutMs: 60_000, followsTurns: true };
  return waitForInstances({ terminal, center: { progress } }, outcome, target);
}

it('does not mistake the progress of the previous release for success', async () => {
  const progress = await wait({ ...none, release: '1', applied: 1 }, { ...none, rejected: 1 });
  expect(progress).toMatchObject([{ release: '2', rejected: 1 }]);
});

it('outlasts a restart of the center', async () => {
  expect(await wait(unavailable, { ...none, applied: 1 })).toMatchObject([{ applied: 1 }]);
});

it('returns the pending instances at the timeout', async () => {
  expect(await wait({ ...none, pending: 1 })).toMatchObject([{ pending: 1 }]);
});

it('reports that the release was published when the center stays unreachable', async () => {
  await expect(wait(unavailable)).rejects.toThrow('the release was published');
});

it('does not wait for a restart, but names its keys', async () => {
  const [progress] = await wait({ ...none, applied: 2, restartNeeded: { instances: 1, paths: ['PORT'] } });
  expect(progressLines(progress)).toEqual([
    'shop/billing: applied 2 of 2, restart needed on 1',
    expect.stringContaining('restart needed for PORT'),
  ]);
});

it('extends the default timeout while instances restart in turns, but not for one that never ends', async () => {
  const turn = (applied: number, polls: number) =>
    Array.from({ length: polls }, () => ({ ...none, applied, pending: 2 - applied, restarting: 1 }));
  expect(await wait(...turn(0, 800), ...turn(1, 800), { ...none, applied: 2 })).toMatchObject([
    { applied: 2 },
  ]);
  expect(await wait(...turn(0, 1_400), { ...none, applied: 2 })).toMatchObject([{ applied: 0 }]);
});

it('names a failed instance, and says what is untested or may be a coincidence', () => {
  const failure = { state: 'failed', cause: 'health-check', reason: 'down: db' } as const;
  const laggards = [{ instance: 'a', state: 'rejected', outcome: failure }] as const;
  const notExercised = { instances: 1, causes: ['unused'] };
  expect(
    progressLines({ ...none, applied: 2, rejected: 1, failed: 1, unconfirmed: 1, notExercised, laggards }),
  ).toEqual([
    'shop/billing: applied 2 of 3, 1 failed, not exercised on 1, unconfirmed on 1',
    '  failed  a: it failed three health checks in a row (down: db)',
    expect.stringContaining('can be a coincidence'),
    '  not exercised: the application does not read the changed keys',
    expect.stringContaining('older SDK'),
  ]);
});
