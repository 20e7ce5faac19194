import { UnauthorizedError } from '@conclave/client';
import { lateStartReasons } from '@conclave/config-model';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { RestartRecord } from './restart-record.js';
import { FakeFleet, type PodOptions } from './testing/fake-fleet.js';

const preload = { sdk: 'preload' } as const;

function fleetOf(size: number, options: PodOptions = preload): Promise<FakeFleet> {
  return FakeFleet.start(Array.from({ length: size }, () => options));
}

async function release(fleet: FakeFleet, mode: string, seconds: number): Promise<void> {
  await fleet.release(mode);
  await fleet.conclave.advance(`${seconds}s`);
}

/** Returns a function that ends the failure. */
function failClaimReads(error = new Error('the store is unavailable')): () => void {
  const read = vi.spyOn(RestartRecord.prototype, 'claimedExpectation').mockRejectedValue(error);
  onTestFinished(() => read.mockRestore());
  return () => read.mockRestore();
}

const modesOf = ({ pods }: FakeFleet) => pods.map(({ acceptedMode }) => acceptedMode);
const restartedIn = ({ pods, starts }: FakeFleet) => starts.map(({ pod }) => pods.indexOf(pod));

describe('a start that hangs', () => {
  it.for<[string, PodOptions]>([
    ['a module or markUp()', {}],
    ['a module that connects only after the step that hangs', { sdk: 'late-module' }],
    ['a preload', preload],
    ['a preload whose port for probes listens at once', { ...preload, hasSidePort: true }],
    ['a preload and a client that assumes that it is up', { sdk: 'client' }],
  ])('stops no other instance, and has failed 5 minutes after --settle, with %s', async ([, options]) => {
    const fleet = await fleetOf(2, options);
    await release(fleet, 'hang', 334);
    expect(fleet.startSeconds).toEqual([0]);
    expect(modesOf(fleet)).toEqual(['first', 'first']);
    await fleet.conclave.advance('120s');
    expect(fleet.startSeconds).toEqual([0, 335]);
    expect(restartedIn(fleet)).toEqual([0, 0]);
    expect(modesOf(fleet)).toEqual(['first', 'first']);
    expect(fleet.pods[0].serve()).toBe(true);
    expect(fleet.failedRequests).toBe(0);
  });

  it.for([
    ['a rollback', 'first', [0]],
    ['a hotfix', 'hotfix', [0, 1]],
  ] as const)('is replaced at once by %s', async ([, mode, restarted]) => {
    const fleet = await fleetOf(2);
    await release(fleet, 'hang', 60);
    await release(fleet, mode, 100);
    expect(fleet.startSeconds[0]).toBe(0);
    expect(restartedIn(fleet)).toEqual(restarted);
    expect(modesOf(fleet)).toEqual([mode, mode]);
    expect(fleet.failedRequests).toBe(0);
  });

  it('is replaced at once on an instance without the lock', async () => {
    const fleet = await fleetOf(3, { ...preload, flags: { stagger: 60_000 } });
    await release(fleet, 'hang', 100);
    await release(fleet, 'first', 1);
    expect(fleet.startSeconds).toEqual([0, 0, 0]);
  });

  it('is still not up with a hotfix that hangs too', async () => {
    const fleet = await fleetOf(2, { ...preload, hasSidePort: true });
    await release(fleet, 'hang', 60);
    await release(fleet, 'hang-again', 200);
    expect(restartedIn(fleet)).toEqual([0]);
    expect(modesOf(fleet)).toEqual(['first', 'first']);
  });

  it.for<[keyof typeof lateStartReasons, PodOptions]>([
    ['unmarked', {}],
    ['silent', preload],
  ])('is reported while it is late and %s, also by a replacement', async ([progress, options]) => {
    const fleet = await fleetOf(1, { ...options, reports: true });
    const health = { state: 'unknown', reason: lateStartReasons[progress] };
    await release(fleet, 'hang', 8);
    expect((await fleet.report()).health).toBeUndefined();
    await fleet.conclave.advance('20s');
    expect(await fleet.report()).toMatchObject({ restart: 'in-progress', health });
    await fleet.replace(fleet.pods[0]);
    await fleet.conclave.advance('60s');
    expect((await fleet.report()).health).toEqual(health);
    await release(fleet, 'hotfix', 60);
    expect((await fleet.report()).health).toBeUndefined();
  });

  it('ends at a stop signal', async () => {
    const fleet = await fleetOf(2);
    await release(fleet, 'hang', 60);
    fleet.pods[0].stop();
    await fleet.conclave.advance('1s');
    expect(fleet.pods[0].hasExited).toBe(true);
    await fleet.conclave.advance('200s');
    expect(restartedIn(fleet)).toEqual([0]);
  });

  it('is not confirmed by the replacements that a liveness probe starts', async () => {
    const fleet = await fleetOf(2, { ...preload, hasSidePort: true });
    await release(fleet, 'hang', 30);
    for (let round = 0; round < 2; round++) {
      const replacement = await fleet.replace(fleet.pods[0]);
      await fleet.conclave.advance('100s');
      expect(replacement.hasRun).toBe(false);
    }
    expect(restartedIn(fleet)).not.toContain(1);
    await release(fleet, 'first', 60);
    expect(fleet.startSeconds).toEqual([0]);
    expect(fleet.failedRequests).toBe(0);
  });

  it.for([5, 100])(
    'is not confirmed by a replacement that cannot read the claim for %i s',
    async (seconds) => {
      const fleet = await fleetOf(2);
      await release(fleet, 'hang', 30);
      const recover = failClaimReads();
      const replacement = await fleet.replace(fleet.pods[0]);
      await fleet.conclave.advance(`${seconds}s`);
      recover();
      await fleet.conclave.advance('100s');
      expect(replacement.hasRun).toBe(false);
      expect(restartedIn(fleet)).not.toContain(1);
    },
  );

  it('holds back the rest of the fleet after another instance has confirmed the release', async () => {
    const fleet = await FakeFleet.start([preload, { ...preload, hangsWith: 'second' }, preload, preload]);
    await release(fleet, 'second', 450);
    expect(restartedIn(fleet)).toEqual([0, 1, 1]);
    expect(fleet.pods[1].logged).toContainEqual(expect.stringContaining('still starting with shop/main'));
  });
});

describe('a start that does not hang', () => {
  it('confirms the release as the replacement of a killed instance', async () => {
    const fleet = await fleetOf(2);
    await release(fleet, 'second', 10);
    await fleet.replace(fleet.pods[0]);
    await fleet.conclave.advance('100s');
    expect(modesOf(fleet)).toEqual(['second', 'second']);
  });

  it('serves while it cannot read the claim, and confirms the release afterwards', async () => {
    const fleet = await fleetOf(2);
    await release(fleet, 'second', 10);
    const recover = failClaimReads();
    const replacement = await fleet.replace(fleet.pods[0]);
    await fleet.conclave.advance('100s');
    expect([replacement.serve(), modesOf(fleet)]).toEqual([true, ['second', 'first']]);
    recover();
    await fleet.conclave.advance('100s');
    expect(modesOf(fleet)).toEqual(['second', 'second']);
  });

  it.for<[string, PodOptions, Error?]>([
    ['reports its start', {}],
    ['has --health', { ...preload, flags: { health: ['true'] } }],
    ['may not read claims', preload, new UnauthorizedError('denied', { reason: 'PermissionDenied' })],
  ])('is up without the claim if it %s', async ([, options, error]) => {
    failClaimReads(error);
    expect((await fleetOf(1, options)).pods[0].hasRun).toBe(true);
  });

  it('lets the others continue when it is up after having been late', async () => {
    const slow = { startMs: 1_000 };
    const fleet = await FakeFleet.start([{}, slow, {}]);
    slow.startMs = 250_000;
    await release(fleet, 'second', 300);
    expect(fleet.startSeconds).toEqual([0, 10, 261]);
    expect(modesOf(fleet)).toEqual(['second', 'second', 'second']);
  });

  it('holds back no instance if it is as slow as always', async () => {
    const fleet = await fleetOf(4, { startMs: 38_000, isWorker: true });
    await release(fleet, 'second', 200);
    expect(fleet.startSeconds).toEqual([0, 38, 68, 68]);
  });

  it('must survive --settle although it listens', async () => {
    const fleet = await fleetOf(2);
    await release(fleet, 'late-crash', 200);
    expect(restartedIn(fleet)).toEqual([0, 0]);
    expect(modesOf(fleet)).toEqual(['first', 'first']);
  });

  it.for<[string, PodOptions]>([
    ['a worker', { ...preload, isWorker: true }],
    ['a preload of 0.6.0', { sdk: 'old-preload' }],
    ['a command without an SDK', { sdk: 'none' }],
  ])('is up after --settle, for %s', async ([, options]) => {
    const fleet = await fleetOf(1, options);
    await release(fleet, 'second', 34);
    expect(modesOf(fleet)).toEqual(['first']);
    await fleet.conclave.advance('2s');
    expect(modesOf(fleet)).toEqual(['second']);
  });
});
