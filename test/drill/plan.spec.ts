import { describe, expect, it } from 'vitest';
import { firstLauncher, planSteps, stepKinds } from './plan.js';

describe("the drill's plan", () => {
  const seeds = Array.from({ length: 50 }, (_, index) => index + 1);

  it('depends on the seed, but not on the number of steps', () => {
    expect(planSteps(1, 7, stepKinds)).not.toEqual(planSteps(2, 7, stepKinds));
    for (const seed of seeds)
      expect(planSteps(seed, 7, stepKinds)).toEqual(planSteps(seed, 30, stepKinds).slice(0, 7));
  });

  it('releases an address only while every pod runs under conclave run', () => {
    for (const seed of seeds) {
      let launchers = new Set([firstLauncher(seed, stepKinds)]);
      for (const { kind, launcher } of planSteps(seed, 30, stepKinds)) {
        if (kind === 'deploy') launchers = new Set([launcher]);
        if (kind === 'scale') launchers.add(launcher);
        if (kind.endsWith('-address')) expect([...launchers]).toEqual(['run']);
      }
    }
  });
});
