import { CenterError, type Progress, type Rotation } from '@conclave/center-api';
import { describe, expect, it } from 'vitest';
import { hasApplied, progressLines, waitForInstances } from './release-progress.js';
import { rotationLines } from './rotation-lines.js';

const name = { app: 'shop', namespace: 'billing' };
const outcome = {
  env: 'prod',
  revision: '9',
  documents: [{ ...name, release: '2', changes: [], instances: 1 }],
};
const none = { ...name, release: '2', applied: 0, pending: 0, rejected: 0, laggards: [] };
const unavailable = new CenterError({ code: 'unavailable', message: 'restarting' });

let told: string[] = [];

/** The last response is repeated. Time passes only while the command waits. */
function wait(...responses: (Progress | Error)[]) {
  let now = 0;
  told = [];
  const tell = (line: string) => void told.push(line);
  const terminal = { now: () => now, wait: async (ms: number) => void (now += ms), tell };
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

it('prints once what a late start waits for', async () => {
  const restarting = (reason?: string): Progress => ({
    ...none,
    pending: 1,
    restarting: 1,
    laggards: [
      {
        instance: 'pod-1',
        state: 'pending',
        outcome: { state: 'in-progress', cause: 'restart', ...(reason && { reason }) },
      },
    ],
  });
  const late = restarting('the start is late');
  await wait(restarting(), late, late, { ...none, applied: 1 });
  const counts = 'waiting: shop/billing: applied 0 of 1, 1 starting';
  expect(told).toEqual([counts, `${counts}; pod-1: the start is late`]);
});

describe('an instance that goes missing', () => {
  const before = (polls: number) =>
    Array.from({ length: polls }, () => ({ ...none, applied: 2, pending: 1 }));
  const without = { ...none, applied: 2 };
  const away = (polls: number, hasReportedRelease = false) =>
    Array.from({ length: polls }, (_, at) => ({
      ...without,
      missing: [{ instance: 'a', ageMs: at * 500, hasReportedRelease }],
    }));

  it('is awaited for 20 s', async () => {
    const returned = { ...none, applied: 3 };
    expect(await wait(...before(24), ...away(39), returned)).toEqual([returned]);
    expect(told).toEqual([
      'waiting: shop/billing: applied 2 of 3',
      'waiting: shop/billing: applied 2 of 3, 1 missing',
    ]);
  });

  it('then fails the wait by name, also if the center briefly lists it nowhere', async () => {
    const [progress] = await wait(...before(24), without, ...away(100));
    expect(progress.missing).toMatchObject([{ ageMs: 20_000 }]);
    expect(hasApplied(progress, 1)).toBe(false);
    expect(progressLines(progress)).toContain('  missing  a');
  });

  it('fails the wait if it was the only one', async () => {
    const alone = away(100, true).map((each) => ({ ...each, applied: 0 }));
    const [progress] = await wait({ ...none, pending: 1 }, ...alone);
    expect(hasApplied(progress, 0.5)).toBe(false);
  });

  it('fails the wait at once if it has reported its crash', async () => {
    const crash = { ageMs: 0, hasReportedRelease: false, crashed: true } as const;
    const [progress] = await wait(...before(1), { ...without, missing: [crash] }, { ...none, applied: 3 });
    expect(hasApplied(progress, 1)).toBe(false);
  });

  it('does not count if it had ended before the release', async () => {
    expect(await wait(...before(10), ...away(100))).toEqual([without]);
    expect(await wait({ ...without, missing: [{ ageMs: 60_000, hasReportedRelease: true }] })).toEqual([
      without,
    ]);
  });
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
    expect.stringContaining('unconfirmed: the report does not show'),
  ]);
});

it('counts unsupported instances apart from the others, and names the remedy', () => {
  expect(progressLines({ ...none, applied: 1, unknown: 2 })).toEqual([
    'shop/billing: applied 1 of 1, 2 more unsupported',
    expect.stringContaining('upgrade @conclave/client'),
  ]);
});

const rotation = {
  path: 'db.password',
  release: '2',
  isSecret: true,
  closed: 1,
  open: 0,
  unconfirmed: 0,
  instances: [],
} as const;
const rotated = (changes: Partial<Rotation>): Progress => ({
  ...none,
  applied: 1,
  rotations: [{ ...rotation, ...changes }],
});

it('waits until the resources of its own release have closed, and for no earlier ones', async () => {
  const missing = rotated({ unconfirmed: 1 });
  expect(await wait(rotated({ open: 1 }), rotated({ open: 1 }), rotated({}), missing)).toEqual([missing]);
  const earlier = rotated({ release: '1', open: 1 });
  expect(await wait(earlier, rotated({}))).toEqual([earlier]);
});

it('names the copy of a secret, and the permissions that a new login lacks', () => {
  const instances = [
    { instance: 'pod-1', state: 'copied', copies: [{ namespace: 'shop/env', path: 'QUEUE_URL' }] },
    { instance: 'pod-2', state: 'unverified', missing: ['DELETE on orders'] },
  ] as const;
  expect(rotationLines([{ ...rotation, unconfirmed: 2, instances }])).toEqual([
    expect.stringContaining('not confirmed: the new login lacks permissions'),
    expect.stringContaining('pod-1: it also reads that value at QUEUE_URL in shop/env; if that is the same'),
    '    pod-2: its new login lacks DELETE on orders; grant that, or roll back',
  ]);
});

it('permits a revocation only for a secret that every instance has confirmed', () => {
  const user = { ...rotation, path: 'db.user', isSecret: undefined };
  const missing = { unconfirmed: 2, instances: [{ instance: 'pod-1', state: 'missing' }] } as const;
  expect(
    [[user], [user, rotation], [{ ...rotation, open: 1 }], [{ ...rotation, ...missing }]].map(rotationLines),
  ).toEqual([
    ['  closed: on 1 instance, no resource uses the value of db.user that release 2 replaced'],
    [
      '  closed: on 1 instance, no resource uses the value of db.user, db.password that release 2 replaced; you can revoke it',
    ],
    [
      expect.stringMatching(/still in use: .*do not revoke it yet$/),
      expect.stringContaining('1 instance not listed'),
    ],
    [
      expect.stringMatching(/not confirmed: 2 instances .*check before you revoke it$/),
      '    pod-1: it stopped reporting; check that its process has ended',
      expect.stringContaining('1 instance not listed'),
    ],
  ]);
});
