import { decodeInstance, instanceKey, loadingCapability, parseConnectionUrl } from '@conclave/config-model';
import { describe, expect, it } from 'vitest';
import { internal, type InternalConfigOptions } from '../config/model/config-options.js';
import { FakeCenter } from '../config/testing/fake-center.js';
import { planOf } from '../process/process-plan.js';
import { VirtualClock } from '../testing/virtual-clock.js';
import { PreloadedInstance } from './instance.js';
import { LoadingPeriod } from '../instance/loading-period.js';
import { Rejections } from './rejections.js';
import { renewWhileBlocked } from '../instance/standby-renewals.js';
import { type PreloadPlan, Variables } from './variables.js';

/** The main thread has its own clock, so that it can be blocked while the store and the standby thread run. */
async function start({ isPreload = false, allowsThreads = true } = {}) {
  const center = new FakeCenter();
  const main = new VirtualClock();
  const thread = { renewals: 0, isStopped: false };
  const connect = () => {
    thread.renewals += 1;
    return Promise.resolve(center.store);
  };
  const loading = new LoadingPeriod(main, (endsAt) => {
    if (!allowsThreads) throw new Error('access denied');
    return {
      add: (lease) => void renewWhileBlocked(lease, endsAt, center.clock, connect),
      stop: () => (thread.isStopped = true),
    };
  });
  const url = parseConnectionUrl('conclave://localhost?env=dev&app=shop&prefix=APP');
  const plan = planOf('preload', { url, read: () => undefined }) as PreloadPlan;
  const variables = new Variables(plan, {
    environment: {},
    root: '/',
    fileValues: {},
    loadSchema: undefined,
    warn() {},
  });
  const rejections = new Rejections(center.cache, []);
  const preloaded = new PreloadedInstance(variables, {
    schema: undefined,
    appKey: () => undefined,
    rejections,
    loading,
    abandoned() {},
    close() {},
  });
  const config: InternalConfigOptions = {
    app: 'shop',
    instanceId: 'pod',
    cache: false,
    start: { up: 'manual' },
    [internal]: { preloaded, ...(isPreload && { role: 'preload' }) },
  };
  center.publish({ env: { content: 'a: 1' } });
  const client = center.world.client('', main, config);
  client.config.document$('env').subscribe();
  const run = async (seconds: number): Promise<void> => {
    for (let second = 0; second < seconds; second += 1) {
      await main.advance(1_000);
      await center.clock.advance(1_000);
    }
  };
  const block = async (seconds: number): Promise<void> => {
    main.stall(seconds * 1_000);
    await center.clock.advance(seconds * 1_000);
  };
  const report = async () => {
    const entry = await center.world
      .client()
      .kv.get(instanceKey({ env: 'dev', app: 'shop', instance: 'pod' }));
    return (
      entry && {
        lease: entry.lease,
        isLoading: decodeInstance(entry.text).capabilities?.includes(loadingCapability),
      }
    );
  };
  await run(1);
  return { center, client, thread, run, block, report };
}

describe('a loading process', () => {
  it('keeps its report and lease through a block, without a warning', async () => {
    const { center, client, run, block, report } = await start();
    const before = await report();
    await block(40);
    expect(await report()).toEqual({ ...before, isLoading: true });
    client.markUp();
    await run(20);
    expect(await report()).toEqual({ ...before, isLoading: false });
    expect(center.warnings).toEqual([]);
  });

  it('loses its locks in a block', async () => {
    const { center, client, block, report } = await start();
    await client.locks.mutex('migration').acquire();
    await block(20);
    expect(center.store.liveLeases).toEqual([(await report())?.lease]);
  });

  it('goes missing if it is still blocked after two minutes', async () => {
    const { block, report } = await start();
    await block(125);
    expect(await report()).not.toBeNull();
    await block(10);
    expect(await report()).toBeNull();
  });

  it('needs no renewal while it runs, and stops the thread after two minutes', async () => {
    const { thread, run, report } = await start();
    await run(121);
    expect(thread).toEqual({ renewals: 0, isStopped: true });
    expect(await report()).toMatchObject({ isLoading: false });
  });

  it.each([true, false])(
    'stops the thread at a release, unless only the preload gets it: %s',
    async (isPreload) => {
      const { center, thread, run } = await start({ isPreload });
      center.publish({ env: { content: 'a: 2' } });
      await run(1);
      expect(thread.isStopped).toBe(!isPreload);
    },
  );

  it('reports as usual where threads are forbidden', async () => {
    const { run, report } = await start({ allowsThreads: false });
    await run(1);
    expect(await report()).toMatchObject({ isLoading: false });
  });
});
