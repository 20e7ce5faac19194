import { type ConfigTree, type ConfigValue, isTree, parseStored } from '@conclave/config-model';
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { ChangedParts } from './changed-parts.js';
import {
  EffectiveDifferences,
  type Layer,
  type Layers,
  merged,
  mergedDifference,
} from './effective-values.js';

type Format = 'json' | 'properties';

/** Few names, so that documents often spell one path in different ways. */
const name = fc.constantFrom('a', 'a', 'b', 'c', '1', 'a.a', 'a.b', 'a.b.c', 'b.c', 'a.', 'c\\', '__proto__');
const scalar = fc.constantFrom<ConfigValue>(null, null, 1, 2, 'enc:v1:one', 'enc:v1:two', [1], [1, null], {});

function trees(depth: number): fc.Arbitrary<ConfigTree> {
  const value = depth === 0 ? scalar : fc.oneof(scalar, trees(depth - 1));
  return fc.array(fc.tuple(name, value), { maxLength: 4 }).map((members) => Object.fromEntries(members));
}

/** An edit follows existing members by their index, and then sets a name or deletes a member. */
const edit = fc.record({
  steps: fc.array(fc.nat(3), { maxLength: 3 }),
  name: fc.option(name, { nil: undefined }),
  value: fc.option(fc.oneof(scalar, trees(0)), { nil: undefined }),
});
type Edit = typeof edit extends fc.Arbitrary<infer Value> ? Value : never;

function edited(tree: ConfigTree, { steps: [step = 0, ...steps], ...change }: Edit): ConfigTree {
  const members = new Map(Object.entries(tree));
  const [existing = 'a', inside = null] = [...members][step % members.size] ?? [];
  if (steps.length > 0 && isTree(inside)) members.set(existing, edited(inside, { steps, ...change }));
  else if (change.value === undefined) members.delete(existing);
  else members.set(change.name ?? existing, change.value);
  return Object.fromEntries(members);
}

const versions = fc
  .tuple(trees(2), fc.array(edit, { maxLength: 2 }))
  .map(([tree, edits]) => [tree, edits.reduce(edited, tree)] as const);

function textOf(format: Format, tree: ConfigTree): string {
  if (format === 'json') return JSON.stringify(tree);
  return Object.entries(tree)
    .map(([key, value]) => `${key.replace('\\', '\\\\.x')}=${JSON.stringify(value)}\n`)
    .join('');
}

/** The first two documents are bases, and the others extend both. */
function layersOf(format: Format, documents: readonly ConfigTree[]): Layers {
  const layers = documents.map((tree, at): Layer => {
    const id = { env: 'dev', app: 'shop', namespace: String(at) };
    const bases = at < 2 ? [] : ['0', '1'].map((namespace) => ({ app: 'shop', namespace }));
    return { id, format, content: textOf(format, tree), extends: bases, isVisible: true };
  });
  return ({ namespace }) => Promise.resolve(layers[Number(namespace)]);
}

describe('the difference of changed parts', () => {
  it.each<[Format, number]>([
    ['json', 1_000],
    ['properties', 200],
  ])('equals that of the whole merges, with order and origins, for %s', async (format, numRuns) => {
    const environment = fc.tuple(versions, versions, versions, trees(2));
    const property = fc.asyncProperty(environment, async ([first, second, own, unchanged]) => {
      const [before, after] = [0, 1].map((side) =>
        layersOf(format, [first[side]!, second[side]!, own[side]!, unchanged, {}]),
      ) as [Layers, Layers];
      const differences = new EffectiveDifferences();
      for (const namespace of ['2', '3', '4']) {
        const ref = { app: 'shop', namespace };
        const expected = mergedDifference(await merged(ref, before), await merged(ref, after));
        expect(JSON.stringify(await differences.of(ref, before, after))).toBe(JSON.stringify(expected));
      }
    });
    await fc.assert(property, { numRuns });
  });

  it.each<[string, Format | 'yaml', string, (key: string, value: number) => string]>([
    ['flat YAML', 'yaml', '', (key, value) => `${key}: ${value}\n`],
    ['YAML with one root', 'yaml', 'app:\n  db:\n', (key, value) => `    ${key}: ${value}\n`],
    ['YAML with dotted keys', 'yaml', '', (key, value) => `app.db.${key}: ${value}\n`],
    ['properties', 'properties', '', (key, value) => `app.db.${key}=${value}\n`],
  ])('leaves two of 200 values in a base of %s', (_, format, head, line) => {
    const stackWith = (value: number) => {
      const lines = Array.from({ length: 200 }, (_, at) => line(`key${at}`, at === 100 ? value : 0));
      return [parseStored(format, head + lines.join('')), parseStored(format, '')];
    };
    const parts = new ChangedParts().of(stackWith(1), stackWith(2));
    expect(parts.map(([base]) => base!.values.size)).toEqual([2, 2]);
  });
});
