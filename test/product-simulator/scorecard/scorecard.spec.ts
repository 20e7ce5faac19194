import { expect, it } from 'vitest';
import { RequestProbes } from '../../../apps/center/src/release/evidence/request-probes.js';
import { wrap } from '../wrap-method.js';
import { play, type PlayOptions } from './play.js';
import { kinds, methods, scenarioOf } from './scenario.js';
import { describe, isMisjudged, tableOf } from './table.js';

const cells = Object.keys(kinds).length * methods.length;
const scenarios = Array.from({ length: cells }, (_, at) => scenarioOf(at + 1));

async function played(seed: number, options?: PlayOptions) {
  const scenario = scenarioOf(seed);
  return { scenario, result: await play(scenario, options) };
}

it('draws each kind once for each method, in consecutive seeds', () => {
  expect(new Set(scenarios.map(({ kind, method }) => kind + method)).size).toBe(cells);
});

it.each(scenarios.filter(({ kind }) => kinds[kind].truth !== 'outage'))(
  'judges seed $seed correctly: $kind, $method',
  async ({ seed }) => {
    const each = await played(seed);
    expect(isMisjudged(each), describe(each)).toBe(false);
  },
);

it('counts a harmful release that a center without counts keeps', async () => {
  const each = await played(24, {
    plant: ({ center }) => wrap(center.app.get(RequestProbes), 'totals', () => Promise.resolve(new Map())),
  });
  expect(isMisjudged(each)).toBe(true);
  expect(tableOf([each])).toContain(
    '| failing requests | 0 of 1 (0.0%) | 0 of 0 (0.0%) | 0 of 1 (0.0%) | 0 of 1 (0.0%) |',
  );
});

it('counts a hotfix that a center which overlooks the outage rolls back', async () => {
  const each = await played(9, {
    plant: ({ center }) =>
      wrap(center.app.get(RequestProbes), 'pasts', async (pasts, ...args) =>
        (await pasts(...args)).map((past) => ({
          ...past,
          routes: past.routes.map(
            ([name, counts]) => [name, counts.map((_, at) => (at === 0 ? 500 : 0))] as const,
          ),
          latest: undefined,
          isFailing: undefined,
        })),
      ),
  });
  expect([each.scenario.kind, isMisjudged(each)]).toEqual(['partial hotfix', true]);
});
