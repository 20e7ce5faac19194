import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { InstanceService } from '../../fleet/instance/instance.service.js';
import { openVerdictRoot } from '../../fleet/verdict/verdict-row.js';
import { ann } from '../../testing/rollout-world.js';
import { crash, type Pod, type PodOptions, terminate, VerdictWorld } from '../../testing/verdict-world.js';

type Work = NonNullable<PodOptions['work']>;

let world: VerdictWorld;
let isDown: boolean;
let hasTraffic: boolean;
beforeEach(async () => {
  world = await VerdictWorld.open();
  [isDown, hasTraffic] = [false, true];
});
afterEach(async () => {
  await world.base.close();
  expect(world.base.defects).toEqual([]);
});

const requests: Work = (mode, counter, now) => {
  const status = isDown || mode === 'broken' ? 500 : 200;
  for (let count = 0; count < 3; count++)
    counter.responded({ method: 'GET', template: '/' }, status, now, now);
  counter.called('PAYMENT_URL', mode === 'wrong-url', now);
};
const jobs: Work = (_, counter, now) => counter.finished('job', 'mail', false, now);

const start = (name: string, options?: PodOptions) =>
  world.start(name, { isRestartOnly: true, script: 'main', build: 'old', work: requests, ...options });
const deploy = (name: string, options?: PodOptions) => start(name, { build: 'new', ...options });

/** Releases a mode that two running processes do not apply. */
async function released(mode: string, options?: PodOptions) {
  const pods = [await start('old-1', options), await start('old-2', options)];
  await world.verdictAfter(40);
  await world.release(mode);
  expect(await world.verdictAfter(10)).toMatchObject({ state: 'untested' });
  return pods;
}

const stop = (pods: readonly Pod[]) => Promise.all(pods.map(terminate));
const failureAfter = async (seconds: number) => (await world.verdictAfter(seconds))?.laterFailure;
const isWatched = async () =>
  (await world.base.store.kv.range(openVerdictRoot, { prefix: true })).entries.length > 0;

describe('the work of the first processes with a restart-only value', () => {
  it('is reported within seconds if it fails, across builds, and rolls nothing back', async () => {
    const old = await released('broken');
    await stop(old);
    await deploy('new-1');
    expect(await failureAfter(16)).toMatchObject({
      findings: [{ effect: 'fails', comparison: { instance: 'new-1', past: { affected: 0 } } }],
      firstRun: { startedWith: [] },
    });
    const troubled = await world.base.any.center.app.get(InstanceService).troubledProgress(ann, 'prod');
    expect(troubled).toMatchObject([{ release: '2', hasObservedFailure: true }]);
    expect([await world.history(), await isWatched()]).toEqual([['2 untested', '1 untested'], false]);
  });

  it('is compared across builds if the deployment has ended during the bake', async () => {
    await start('live', { isRestartOnly: false, script: 'worker', work: jobs });
    const old = [await start('old-1'), await start('old-2')];
    await world.verdictAfter(40);
    await world.release('broken');
    await world.verdictAfter(10);
    await deploy('new-1');
    await stop(old);
    expect(await failureAfter(110)).toMatchObject({ findings: [{ effect: 'fails' }], firstRun: {} });
  });

  it('is watched for a minute, by a center that has taken over', async () => {
    const old = await released('good');
    for (const { clock } of world.base.centers) clock.suspend();
    await world.base.startCenter();
    await world.verdictAfter(30);
    await deploy('new-1');
    await stop(old);
    await world.verdictAfter(55);
    expect(await isWatched()).toBe(true);
    expect([await failureAfter(15), await isWatched()]).toEqual([undefined, false]);
  });

  it('is not blamed for an outage that their predecessors share', async () => {
    await released('good');
    await deploy('new-1');
    await world.verdictAfter(3);
    isDown = true;
    expect([await failureAfter(95), await isWatched()]).toEqual([undefined, false]);
  });

  it('is not blamed for failures that began long after the release, under the earlier value', async () => {
    const old = await released('good');
    isDown = true;
    await world.verdictAfter(300);
    await stop(old);
    await deploy('new-1');
    expect(await failureAfter(40)).toBeUndefined();
  });

  it('is watched from the first request, if traffic arrives late', async () => {
    await released('broken');
    hasTraffic = false;
    await deploy('green', { work: (...args) => void (hasTraffic && requests(...args)) });
    await world.verdictAfter(90);
    hasTraffic = true;
    expect(await failureAfter(20)).toBeDefined();
  });

  it('is watched for each script, so a worker does not test the value for a server', async () => {
    const worker = await start('worker-1', { script: 'worker', work: jobs });
    await released('broken');
    await stop([worker]);
    await deploy('worker-2', { script: 'worker', work: jobs });
    expect(await failureAfter(75)).toBeUndefined();
    await deploy('new-1');
    expect(await failureAfter(20)).toBeDefined();
  });

  it('adds a warning if outgoing calls fail', async () => {
    await released('wrong-url');
    await deploy('new-1');
    const { laterFailure, work } = (await world.verdictAfter(70))!;
    expect(laterFailure).toBeUndefined();
    expect(work?.findings).toMatchObject([{ signal: 'failed-calls', effect: 'warns' }]);
  });

  it('counts for the newest release, which names the one that the predecessors had', async () => {
    await released('good');
    await world.release('broken');
    await world.verdictAfter(10);
    await deploy('new-1');
    expect(await failureAfter(20)).toMatchObject({ firstRun: { startedWith: [{ release: '1' }] } });
    expect([(await world.verdictAfter(0, 2n))?.laterFailure, await isWatched()]).toEqual([undefined, false]);
  });
});

describe('the end of the first processes with a restart-only value', () => {
  async function runBriefly(
    names: readonly string[],
    end: (pod: Pod) => Promise<void>,
    options?: PodOptions,
  ) {
    for (const name of names) {
      await end(await deploy(name, { work: () => undefined, ...options }));
      await world.verdictAfter(2);
    }
  }
  const exit = ({ client }: Pod) => client.close();
  const names = ['new-1', 'new-2', 'new-3'];

  it('is reported after two crashes, but not after one', async () => {
    await released('good');
    await runBriefly(['new-1'], crash);
    expect(await failureAfter(5)).toBeUndefined();
    await runBriefly(['new-2'], crash);
    expect(await failureAfter(1)).toMatchObject({ evidence: [{ cause: 'crashed', count: 2 }] });
  });

  it('is not blamed for a crash loop that had begun before', async () => {
    for (const pod of await released('good')) await crash(pod);
    await world.verdictAfter(2);
    await runBriefly(names, crash);
    expect(await failureAfter(2)).toBeUndefined();
  });

  it('is not blamed for that crash loop once the center has forgotten its first crashes', async () => {
    for (const pod of await released('good')) await crash(pod);
    await world.verdictAfter(2);
    for (let minute = 0; minute < 11; minute++) {
      await runBriefly([`new-${minute}`], crash);
      await world.verdictAfter(60);
    }
    expect(await failureAfter(2)).toBeUndefined();
  });

  it('is not blamed for a crash loop that had begun before the release', async () => {
    await runBriefly(['early-1', 'early-2'], crash, { build: 'old' });
    await released('good');
    await runBriefly(names, crash);
    expect(await failureAfter(2)).toBeUndefined();
  });

  it('is reported for a second attempt, although the first attempt has crashed too', async () => {
    await released('first-attempt');
    await runBriefly(['early-1', 'early-2'], crash);
    await world.release('second-attempt');
    await world.verdictAfter(10);
    await runBriefly(['new-1', 'new-2'], crash);
    expect(await failureAfter(2)).toMatchObject({ evidence: [{ cause: 'crashed', count: 2 }] });
  });

  it.each([{ isStarting: true }, { isPreload: true as const }])(
    'is reported after three exits with 0 before being up, with %o',
    async (options) => {
      await released('good');
      await runBriefly(names, exit, options);
      expect(await failureAfter(2)).toMatchObject({ evidence: [{ cause: 'exited', instances: names }] });
    },
  );

  it.each<[string, PodOptions, PodOptions, typeof exit]>([
    ['a migration', {}, { isStarting: true, script: 'migrate' }, exit],
    ['a script that crashes', {}, { script: 'seed' }, crash],
    ['a task that was up', {}, {}, exit],
    ['a stop signal', {}, { isStarting: true }, terminate],
    ['predecessors without requests', { work: jobs }, { isStarting: true }, exit],
  ])('is no failure for %s', async (_, before, after, end) => {
    await released('good', before);
    await runBriefly(names, end, after);
    expect(await failureAfter(2)).toBeUndefined();
  });

  it("is no failure for a cron job with the server's script, which also ran before the release", async () => {
    await runBriefly(['cron-0'], exit, { isPreload: true });
    await released('good');
    await runBriefly(names, exit, { isPreload: true });
    expect([await failureAfter(2), await isWatched()]).toEqual([undefined, true]);
  });

  it("is no failure for migrations that run at the same time, with the server's script", async () => {
    await released('good');
    const pods: Pod[] = [];
    for (const name of names) pods.push(await deploy(name, { isStarting: true }));
    for (const pod of pods) await exit(pod);
    expect(await failureAfter(3)).toBeUndefined();
  });
});

it('watches no release whose values are live', async () => {
  await start('live', { isRestartOnly: false });
  await world.release('good');
  expect([(await world.verdictAfter(65))?.state, await isWatched()]).toEqual(['working', false]);
});
