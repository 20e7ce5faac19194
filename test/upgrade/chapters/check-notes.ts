import { type CenterClient } from '@conclave/center-api';
import * as currentSdk from '@conclave/client';
import { expect, it } from 'vitest';
import {
  billing,
  connect,
  documents,
  env,
  instanceOf,
  patience,
  releaseFirst,
  startCenter,
  startStore,
} from '../../e2e/cluster/shop-fixture.js';
import { centerOf } from '../../e2e/cluster/upgrade-center.js';
import { loadReleasedSdk, releasedProgram } from '../../members/released-program.js';

/** Starts a center of each build, and two instances of each SDK that crash when they check the mode `crash`. */
async function startMixedFleet(commit: string) {
  const member = await startStore('conclave', releasedProgram(commit));
  const [older, center] = [centerOf(member), centerOf(await startCenter(member))];
  await releaseFirst(older);
  const checks: { mode: unknown; build: string }[] = [];
  const checkersOf = (mode: string): string[] =>
    checks
      .filter((each) => each.mode === mode)
      .map(({ build }) => build)
      .sort();
  for (const [build, sdk] of Object.entries({ old: loadReleasedSdk(commit), new: currentSdk })) {
    for (const instanceId of [`${build}-1`, `${build}-2`]) {
      const client = connect(member, sdk, instanceOf(instanceId, { build }));
      client.config.addValidator((views) => {
        const mode = views.get('billing')?.tree['mode'];
        checks.push({ mode, build });
        return mode === 'crash' ? client.close({ crashed: true }).then(() => []) : [];
      });
      client.config.document$('billing').subscribe();
    }
  }
  await expect.poll(() => center.progress(billing), patience).toMatchObject({ applied: 4 });
  const check = async (through: CenterClient, mode: string) => {
    await through.editDraft(billing, { set: { mode } });
    const { preflight } = await through.release({
      env,
      documents,
      dryRun: true,
      preflight: { block: true },
    });
    return preflight?.groups.map(({ state }) => state);
  };
  return { older, center, check, checkersOf };
}

export function checkNotes(commit: string): void {
  it.for(['its center', 'a current center'])(
    'loses one instance of either SDK to a draft that %s checks first',
    async (first) => {
      const { older, center, check, checkersOf } = await startMixedFleet(commit);
      const centers = first === 'its center' ? [older, center] : [center, older];
      for (const each of centers) expect(await check(each, 'crash')).toEqual(['rejected', 'rejected']);
      expect(checkersOf('crash')).toEqual(['new', 'old']);

      for (const each of centers) expect(await check(each, 'other')).toEqual(['passed', 'passed']);
      expect(await older.instances(env)).toHaveLength(2);
    },
  );
}
