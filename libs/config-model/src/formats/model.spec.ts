import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import * as yaml from 'yaml';
import { ConfigModelError } from '../error.js';
import { overlay } from '../overlay.js';
import { type ConfigTree, type ConfigValue, isTree } from '../value.js';
import { parseDocument, parseReleased } from './document.js';
import { valueAt } from './path-resolver.js';

const runs = { numRuns: process.env['CONCLAVE_FULL'] === '1' ? 20_000 : 300, seed: 11 };

/** No path is the beginning of another one, so layers differ only in their values. */
const paths = ['a.b.c', 'a.b.d', 'a.e', 'a.f.g.h', 'a.f.g.i', 'j.k', 'l'] as const;
type Leaves = ReadonlyMap<string, ConfigValue>;

/** A document with some of the paths. The dots may separate names or be part of them. */
const document = fc
  .uniqueArray(
    fc.record({
      path: fc.constantFrom(...paths),
      value: fc.oneof(
        { weight: 4, arbitrary: fc.nat(99) },
        fc.constant(null),
        fc.constant([1, { 'x.y': 2 }]),
      ),
      isFlat: fc.array(fc.boolean(), { minLength: 3, maxLength: 3 }),
    }),
    { selector: ({ path }) => path },
  )
  .map((leaves) => {
    const tree: Record<string, ConfigValue> = {};
    for (const { path, value, isFlat } of leaves) {
      const names = path.split('.').reduce<string[]>((before, name, at) => {
        const last = before.at(-1);
        return last === undefined || isFlat[at - 1] !== true
          ? [...before, name]
          : [...before.slice(0, -1), `${last}.${name}`];
      }, []);
      let object = tree;
      for (const name of names.slice(0, -1)) object = (object[name] ??= {}) as Record<string, ConfigValue>;
      object[names.at(-1) ?? ''] = value;
    }
    const said: Leaves = new Map(leaves.map(({ path, value }) => [path, value]));
    return { tree, said };
  });

describe('documents do what a naive model does', () => {
  it('each path has the value of the last layer that says it, however it is written, and names that layer', async () => {
    await fc.assert(
      fc.property(
        fc.array(document, { minLength: 1, maxLength: 4 }),
        fc.constantFrom('json', 'yaml'),
        (layers, format) => {
          const expected = new Map<string, { readonly value: ConfigValue; readonly origin: number }>();
          for (const [origin, { said }] of layers.entries()) {
            for (const [path, value] of said) {
              if (value === null) expected.delete(path);
              else expected.set(path, { value, origin });
            }
          }
          const read = layers.map(({ tree }, origin) => ({
            origin,
            document: parseDocument(format, JSON.stringify(tree)),
          }));
          const { tree, values, origins } = overlay(read);
          for (const path of paths) expect(valueAt(tree, path)).toEqual(expected.get(path)?.value);
          const found = [...values].filter(([, value]) => !isTree(value));
          expect(found).toHaveLength(expected.size);
          for (const [path] of found)
            expect(origins.get(path)).toBe(expected.get(path.replaceAll('\\', ''))?.origin);
        },
      ),
      runs,
    );
  });

  it('YAML has the values that the parser itself gives, or is refused with its place', async () => {
    const parts = [
      'a',
      'b',
      'a: ',
      'b: ',
      'c: ',
      '- ',
      '\n',
      '\n  ',
      ' ',
      '[',
      ']',
      '{',
      '}',
      ',',
      '1',
      "'x'",
      '"',
      '&n ',
      '*n',
      '<<: ',
      '#',
      '|',
      '~',
    ];
    const source = fc
      .array(fc.constantFrom(...parts), { maxLength: 14 })
      .map((some) => `a: &n {x: 1}\n${some.join('')}`);
    let read = 0;
    await fc.assert(
      fc.property(source, (text) => {
        let tree: ConfigTree;
        try {
          ({ tree } = parseDocument('yaml', text));
        } catch (error) {
          expect(error).toBeInstanceOf(ConfigModelError);
          expect((error as ConfigModelError).position).toBeDefined();
          return;
        }
        expect(parseReleased('yaml', text)).toEqual({ document: parseDocument('yaml', text), warnings: [] });
        const naive: unknown = yaml.parse(text, { merge: true, logLevel: 'silent' });
        expect(JSON.parse(JSON.stringify(tree))).toEqual(JSON.parse(JSON.stringify(naive)));
        read += 1;
      }),
      { ...runs, numRuns: runs.numRuns * 2 },
    );
    expect(read).toBeGreaterThan(runs.numRuns / 10);
  });

  it('properties refuse any text by place, or read it', async () => {
    const source = fc.string({ unit: fc.constantFrom(...'ab.=: \\\n\r\t#!u0041'), maxLength: 40 });
    await fc.assert(
      fc.property(source, (text) => {
        try {
          for (const value of parseDocument('properties', text).values.values())
            expect(typeof value).toBe('string');
        } catch (error) {
          expect((error as ConfigModelError).position).toBeDefined();
        }
      }),
      runs,
    );
  });
});
