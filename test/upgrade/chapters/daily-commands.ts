import * as currentSdk from '@conclave/client';
import { expect, it } from 'vitest';
import {
  billing,
  connect,
  env,
  expectExit,
  historyOf,
  instanceOf,
  patience,
  releaseFirst,
  startStore,
} from '../../e2e/cluster/shop-fixture.js';
import { centerOf } from '../../e2e/cluster/upgrade-center.js';
import { conclaveProgram, type MemberProcess } from '../../members/member-process.js';
import { loadReleasedSdk, releasedProgram } from '../../members/released-program.js';

/** Each instance has its own build, so preflight sends a draft to all of them. */
function subscribe(
  member: MemberProcess,
  sdk: typeof currentSdk,
  instanceId: string,
): Promise<currentSdk.ConfigRef<{ max: number }>> {
  const Retries = sdk.configClass<{ max: number }>({
    name: 'Retries',
    namespace: 'billing',
    properties: { max: { path: 'retry.max' } },
    validate: ({ max }) =>
      typeof max === 'number' && max <= 10
        ? { value: { max } }
        : { violations: [`at most 10 on ${instanceId}`] },
  });
  return connect(member, sdk, instanceOf(instanceId, { build: instanceId })).config.ref(Retries);
}

export function dailyCommands(commit: string): void {
  it.for(['its CLI and a current center', 'a current CLI and its center'])(
    'checks, releases, rolls back and rolls out to both SDKs with %s',
    async (pair) => {
      const programs = [releasedProgram(commit), conclaveProgram];
      const [cli, server] = pair.startsWith('its CLI') ? programs : programs.reverse();
      const member = await startStore('conclave', server);
      const center = centerOf(member);
      const config = (line: string, code = 0): Promise<string> => expectExit(code, cli, member, line);
      await releaseFirst(center, { 'retry.max': 3 });
      const refs = [
        await subscribe(member, loadReleasedSdk(commit), 'old-pod'),
        await subscribe(member, currentSdk, 'new-pod'),
      ];
      const running = (): number[] => refs.map(({ value }) => value.max).sort((a, b) => a - b);
      await expect.poll(() => center.progress(billing), patience).toMatchObject({ applied: 2 });

      await config('set shop/billing retry.max=11');
      const rejection = await config('release shop/billing --check', 5);
      expect(rejection).toContain('at most 10 on old-pod');
      expect(rejection).toContain('at most 10 on new-pod');

      await center.editDraft(billing, { set: { 'retry.max': 4 } });
      expect(await config('diff shop/billing')).toContain('retry.max');
      await config('release shop/billing --wait 100% --rollback-on-failure --bake 100ms');
      expect(running()).toEqual([4, 4]);
      const instances = await config('instances shop');
      expect(instances).toMatch(/old-pod .*up.to.date/);
      expect(instances).toMatch(/new-pod .*up.to.date/);
      expect(instances).not.toContain('unsupported');

      await config('rollback shop/billing --wait 100%');
      expect(running()).toEqual([3, 3]);

      await center.editDraft(billing, { set: { 'retry.max': 5 } });
      await config('release shop/billing --gray 1 --bake 1s');
      await expect.poll(running, patience).toEqual([3, 5]);
      expect(await config('rollout list')).toContain('shop/billing');
      await config('rollout abort shop/billing');
      await expect.poll(running, patience).toEqual([3, 3]);
      expect(await config('rollout status shop/billing')).toContain('aborted at step 1 of 1');

      await config('release shop/billing --rollout 100% --bake 1s --wait');
      await expect.poll(running, patience).toEqual([5, 5]);
      expect(await center.rollouts.list(env)).toContainEqual(
        expect.objectContaining({ state: 'promoted', selected: 2 }),
      );
      expect(await historyOf(center)).toEqual(['1', '2', '3 restores 1', '4']);
    },
  );
}
