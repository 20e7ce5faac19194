import { describe, expect, it } from 'vitest';
import { FakeFleet, type PodOptions } from './testing/fake-fleet.js';

function fleetOf(size: number, options: PodOptions = {}): Promise<FakeFleet> {
  return FakeFleet.start(Array.from({ length: size }, () => options));
}

/** Releases a change, and resolves to the seconds at which the instances have restarted. */
async function restartsOf(fleet: FakeFleet, mode = 'second'): Promise<readonly number[]> {
  await fleet.release(mode);
  await fleet.conclave.advance('200s');
  return fleet.startSeconds;
}

describe('an instance that had traffic', () => {
  it.for<[string, PodOptions]>([
    ['a module', {}],
    ['a preload', { sdk: 'preload', flags: { settle: 5_000 } }],
    ['a module, and a --health that sends requests', { flags: { health: ['curl'] } }],
  ])('keeps its turn until traffic returns, with %s', async ([, options]) => {
    const fleet = await fleetOf(2, options);
    const [, second] = await restartsOf(fleet);
    expect(second).toBeGreaterThanOrEqual(10);
    expect(second).toBeLessThanOrEqual(11);
    expect(fleet.failedRequests).toBe(0);
  });

  it('keeps its turn for at most 15 s, and accepts the release before that', async () => {
    const fleet = await fleetOf(2);
    fleet.avoidMs = Infinity;
    await fleet.release('second');
    await fleet.conclave.advance('6s');
    expect(fleet.pods.map(({ acceptedMode }) => acceptedMode)).toEqual(['second', 'first']);
    await fleet.conclave.advance('20s');
    expect(fleet.startSeconds).toEqual([0, 20]);
    expect(fleet.pods[0].logged.at(-1)).toContain('no traffic has returned within 15 s');
  });

  it('does not take probes for traffic', async () => {
    const fleet = await fleetOf(2);
    fleet.avoidMs = Infinity;
    await fleet.release('second');
    for (let second = 0; second < 25; second++) {
      fleet.pods[0].counter?.probed('/health', false, fleet.now());
      await fleet.conclave.advance('1s');
    }
    expect(fleet.startSeconds).toEqual([0, 20]);
  });

  it('restarts at once for a rollback during its wait, and then waits again', async () => {
    const fleet = await fleetOf(2);
    await fleet.release('second');
    await fleet.conclave.advance('17s');
    const [first, waiting] = fleet.pods;
    await restartsOf(fleet, 'first');
    expect(fleet.starts.map(({ pod }) => pod)).toEqual([waiting, first]);
    expect(fleet.startSeconds[0]).toBe(0);
    expect(fleet.failedRequests).toBe(0);
  });

  it('remembers its traffic when it restarts twice in one turn', async () => {
    const fleet = await fleetOf(2);
    fleet.avoidMs = 14_000;
    await fleet.release('second');
    await fleet.conclave.advance('6s');
    expect(await restartsOf(fleet, 'third')).toEqual([0, 8]);
    expect(fleet.failedRequests).toBe(0);
  });

  it('keeps its turn if its wait would have ended while it stops for another release', async () => {
    const fleet = await fleetOf(2, { stopMs: 4_000 });
    fleet.avoidMs = Infinity;
    await fleet.release('second');
    await fleet.conclave.advance('22s');
    expect(await restartsOf(fleet, 'third')).toEqual([4, 28]);
  });

  it('keeps its turn after a failure, until the last good configuration is up and has traffic', async () => {
    const fleet = await fleetOf(2, { startMs: 30_000 });
    await fleet.release('crash');
    await fleet.conclave.advance('55s');
    await restartsOf(fleet, 'corrected');
    expect(fleet.pods.map(({ acceptedMode }) => acceptedMode)).toEqual(['corrected', 'corrected']);
    expect(fleet.failedRequests).toBe(0);
  });
});

describe('an instance whose requests fail after its restart', () => {
  it('keeps its turn until the rollback, for which no other instance restarts', async () => {
    const fleet = await fleetOf(3);
    await fleet.release('errors');
    await fleet.conclave.advance('60s');
    expect(fleet.startSeconds).toEqual([0]);
    expect(await restartsOf(fleet, 'first')).toEqual([0]);
  });

  it('keeps it for at most a minute more, because the errors may be intended', async () => {
    expect(await restartsOf(await fleetOf(2), 'errors')).toEqual([0, 70]);
  });

  it('passes it on if they were already failing', async () => {
    const fleet = await fleetOf(2);
    await restartsOf(fleet, 'errors');
    expect(await restartsOf(fleet, 'errors-too')).toEqual([0, 10]);
  });
});

describe('the next instance', () => {
  /** The second instance has traffic, so its turn shows that the fleet does wait. */
  async function turnSeconds(options: PodOptions, prepare?: (fleet: FakeFleet) => unknown) {
    const fleet = await FakeFleet.start([options, {}, {}]);
    await prepare?.(fleet);
    const [first, second, third] = await restartsOf(fleet);
    return [first, second - first, third - second];
  }

  it.for<[string, PodOptions]>([
    ['a worker', { isWorker: true }],
    ['a worker whose only requests come from --health', { isWorker: true, flags: { health: ['curl'] } }],
    ['a command without counts', { sdk: 'none', flags: { settle: 5_000 } }],
  ])('does not wait for the traffic of %s', async ([, options]) => {
    expect(await turnSeconds(options)).toEqual([0, 5, 10]);
  });

  it('does not wait for an instance that has been idle for 5 minutes', async () => {
    const idle = ({ pods, conclave }: FakeFleet) => {
      pods[0].serve();
      return conclave.advance('5m');
    };
    expect(await turnSeconds({ isWorker: true }, idle)).toEqual([0, 5, 10]);
  });

  it('does not wait for an instance that was down', async () => {
    expect(await turnSeconds({}, ({ pods }) => (pods[0].isFrozen = true))).toEqual([2, 5, 10]);
  });
});

describe('the waiting limit', () => {
  /** Every turn takes 5 s to settle and 15 s of waiting. Every default limit is the shortest, 30 s. */
  async function slowRestartsOf(size: number, options?: PodOptions): Promise<readonly number[]> {
    const fleet = await fleetOf(size, options);
    fleet.avoidMs = Infinity;
    return restartsOf(fleet);
  }

  it('is not used up by the waits for traffic of six instances', async () => {
    expect(await slowRestartsOf(6)).toEqual([0, 20, 40, 60, 80, 100]);
  });

  it('is paused for at most 2 minutes', async () => {
    const seconds = await slowRestartsOf(12, { flags: { settle: 1_000 } });
    expect(seconds).toEqual([0, 16, 32, 48, 64, 80, 96, 112, 128, 144, 151, 151]);
  });

  it('is not paused with an explicit --stagger', async () => {
    expect(await slowRestartsOf(4, { flags: { stagger: 60_000 } })).toEqual([0, 20, 30, 30]);
  });
});
