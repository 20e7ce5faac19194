import { decodeInstance, encodeInstance, instanceKey, loadingCapability } from '@conclave/config-model';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { ann, billing } from '../../testing/rollout-world.js';
import { type Pod, VerdictWorld } from '../../testing/verdict-world.js';

const env = 'prod';
let world: VerdictWorld;
let pod: Pod;
beforeEach(async () => {
  world = await VerdictWorld.open();
  pod = await world.startMortal('a');
});
afterEach(async () => {
  await world.base.close();
  expect(world.base.defects).toEqual([]);
});

/** Freezes the instance, and keeps its report alive as the preload's thread does. */
async function freezeWhileLoading() {
  const { kv, leases } = world.base.store;
  const key = instanceKey({ env, app: 'shop', instance: 'a' });
  pod.clock.suspend();
  const { text, lease } = (await kv.get(key))!;
  const row = decodeInstance(text);
  const capabilities = [...row.capabilities!, loadingCapability];
  await kv.put(key, encodeInstance({ ...row, capabilities }), { keepLease: true });
  return leases.adopt(lease!);
}

describe('the renewed lease of a loading process', () => {
  it('does not end a bake', async () => {
    const { base } = world;
    await base.edit({ mode: 'good' }, [billing]);
    const plan = { steps: ['1'], bakeMs: 10_000 };
    const rollout = await base.whileTimePasses(
      base.any.rollouts.start(ann, { env, documents: [billing], plan }),
    );
    await base.conclave.advance('5s');
    const lease = await freezeWhileLoading();
    await base.conclave.advance('115s');
    expect(await base.any.rollouts.get(ann, rollout)).toMatchObject({ state: 'running', isConfirming: true });
    lease.abandon();
    await base.conclave.advance('50s');
    expect(await base.any.rollouts.get(ann, rollout)).toMatchObject({ state: 'aborted' });
  });

  it.each([
    ['its report expires', 'failed', 40],
    ['it responds', 'working', 20],
    ['no thread can renew it any more', 'working', 130],
  ] as const)('holds a verdict until %s', async (event, state, seconds) => {
    await world.release('good', { policy: { rollBack: true, bakeMs: 3_000 } });
    await world.verdictAfter(2);
    const lease = await freezeWhileLoading();
    expect(await world.verdictAfter(40)).toMatchObject({ state: 'pending' });
    if (event === 'its report expires') lease.abandon();
    if (event === 'it responds') pod.clock.resume();
    expect(await world.verdictAfter(seconds, 2n)).toMatchObject({ state });
  });
});
