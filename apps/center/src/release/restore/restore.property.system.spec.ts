import { type DocumentFormat, plainPath, renderDocument, unflatten } from '@conclave/config-model';
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { IncidentWorld } from '../../testing/incident-world.js';

const names = ['platform/pub', 'shop/base', 'shop/main'];
const scalar = fc.oneof(fc.integer({ min: 0, max: 2 }), fc.constantFrom('a', '007', true));
const leaf = fc.oneof(
  { arbitrary: scalar, weight: 6 },
  fc.array(scalar, { maxLength: 2 }),
  fc.constantFrom(null, {}),
);
/** `db` is a value in some releases, and an object in others. */
const paths = fc.oneof(
  fc.subarray(['a', 'b', 'db.host', 'db.pool.max', 'db.pool.min']),
  fc.subarray(['a', 'db', 'x\\.y']),
);
const release = fc.record({
  values: paths.chain((each) => fc.tuple(...each.map((path) => fc.tuple(fc.constant(path), leaf)))),
  secrets: fc.dictionary(fc.constantFrom('secret', 'vault.secret'), fc.constantFrom('one', 'two')),
  bases: fc.oneof(fc.constant(names.slice(0, 2)), fc.shuffledSubarray(names.slice(0, 2))),
  isJson: fc.boolean(),
});
const story = fc.record({
  isFlat: fc.boolean(),
  first: fc.tuple(release, release, release),
  steps: fc.array(fc.record({ name: fc.nat(2), release, restores: fc.option(fc.nat(20), { freq: 2 }) }), {
    minLength: 6,
    maxLength: 8,
  }),
});

type Release = typeof release extends fc.Arbitrary<infer Value> ? Value : never;

function publish(
  world: IncidentWorld,
  name: number,
  { values, secrets, bases, isJson }: Release,
  isFlat: boolean,
) {
  const format: DocumentFormat = isFlat ? 'properties' : isJson ? 'json' : 'yaml';
  const map = new Map(values.map(([path, value]) => [isFlat ? plainPath(path) : path, value]));
  const settings = { format, secrets, extends: bases.filter((base) => names.indexOf(base) < name) };
  return world.publish(names[name]!, renderDocument(format, map, unflatten(map)), settings);
}

/** What real instances hold, by `namespace path`. */
async function heldValues(world: IncidentWorld): Promise<Map<string, unknown>> {
  const held = new Map<string, unknown>();
  const environment = { CONCLAVE_SECRET_KEY: await world.keyOf('shop') };
  for (const namespace of ['base', 'main']) {
    const { client, views } = await world.instance('shop', namespace, { environment, report: false });
    for (const [path, value] of views.at(-1)!.values) held.set(`${namespace} ${plainPath(path)}`, value);
    await client.close();
  }
  return held;
}

describe('a restore gives instances the values of its time, except for the listed paths, and changes no secret', async () => {
  const reasons = new Set<string>();
  const stories = await fc.sample(story, {
    seed: 40,
    numRuns: process.env['CONCLAVE_FULL'] === '1' ? 300 : 12,
  });

  it.each(stories)('in story %#', async ({ isFlat, first, steps }) => {
    const world = await IncidentWorld.open();
    try {
      await world.keyOf('shop');
      for (const [name, each] of first.entries()) await publish(world, name, each, isFlat);
      const past = [{ at: world.now, values: await heldValues(world) }];
      for (const step of steps) {
        past.push({
          at: await publish(world, step.name, step.release, isFlat),
          values: await heldValues(world),
        });
        if (step.restores === null) continue;
        const earlier = past[step.restores % past.length]!;
        const before = past.at(-1)!.values;
        const { notRestored, overrides } = await world.restore(earlier.at);
        past.push({ at: world.now, values: await heldValues(world) });
        const secretsIn = (values: Map<string, unknown>) =>
          Object.fromEntries([...values].filter(([key]) => key.endsWith('secret')));
        expect(secretsIn(past.at(-1)!.values)).toEqual(secretsIn(before));
        // `main` inherits the secrets that `base` keeps.
        const listed = notRestored.flatMap(({ namespace, path = '', reason }) =>
          [namespace, ...(reason === 'secret' ? ['main'] : [])].map((each) => `${each} ${plainPath(path)}`),
        );
        const compared = (values: Map<string, unknown>) =>
          Object.fromEntries([...values].filter(([key]) => !listed.includes(key)));
        expect(compared(past.at(-1)!.values)).toEqual(compared(earlier.values));
        for (const { namespace, path = '', reason } of notRestored) {
          // Listing everything must not pass.
          if (reason === 'cannot-remove')
            expect([isFlat, earlier.values.has(`${namespace} ${path}`)]).toEqual([true, false]);
          else expect(path).toContain('secret');
          reasons.add(reason);
        }
        if (overrides.length > 0) reasons.add('override');
      }
    } finally {
      await world.close();
    }
  });

  it('for every reason to list a path, across these stories', () => {
    expect([...reasons].sort()).toEqual(['cannot-remove', 'inherited-secret', 'override', 'secret']);
  });
});
