import { type ConfigValue } from '@conclave/config-model';
import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { lineDiff } from './line-diff.js';

const signs = { added: '+', removed: '-', unchanged: ' ' };
const shown = (before: ConfigValue | undefined, after: ConfigValue | undefined) =>
  lineDiff({ before, after })?.map((line) =>
    line.kind === 'skipped' ? line.count : signs[line.kind] + line.text,
  );
const numbers = (count: number, from = 0): number[] => Array.from({ length: count }, (_, at) => from + at);

it.each<[string, ConfigValue | undefined, ConfigValue | undefined, unknown]>([
  ['short values', 3, 'five', undefined],
  ['a short new list', undefined, [1], undefined],
  ['list items', ['a', 1], ['a', '1'], [' "a"', '-1', '+"1"']],
  ['an emptied list', [1], [], ['-1']],
  ['lines', 'a\nb\n', 'a\nc\n', [' a', '-b', '+c']],
  ['deleted text', 'a\nb\n', undefined, ['-a', '-b']],
  ['Windows text', 'a\r\nb\r\n', 'a\r\nc\r\n', [' a', '-b', '+c']],
  ['a changed line ending', 'a\r\n', 'a\n', ['-a␍', '+a']],
  ['a new final newline', 'a', 'a\n', [' a', '+']],
  ['a changed type', 'a\nb', ['a'], ['-"a\\nb"', '+[', '+  "a"', '+]']],
  ['distant context', numbers(20), numbers(20).with(10, -1), [8, ' 8', ' 9', '-10', '+-1', ' 11', ' 12', 7]],
  [
    'a long line',
    `${numbers(60).join()}`,
    `${numbers(61).join()}`,
    [57, ' 57,', ' 58,', '-59', '+59,', '+60'],
  ],
])('compares %s', (_, before, after, expected) => expect(shown(before, after)).toEqual(expected));

it('turns the old list into the new one', async () => {
  const list = fc.array(fc.nat(3), { maxLength: 40, size: 'max' });
  const property = fc.property(list, list, (before, after) => {
    const rest = before.map(String);
    const result = lineDiff({ before, after })!.flatMap((line) => {
      if (line.kind === 'skipped') return rest.splice(0, line.count);
      if (line.kind !== 'added') expect(rest.shift()).toBe(line.text);
      return line.kind === 'removed' ? [] : [line.text];
    });
    expect([result, rest]).toEqual([after.map(String), []]);
  });
  await fc.assert(property, { seed: 1, numRuns: 300 });
});

it('finds a few changes in a large list, and stops searching when there are too many', () => {
  const before = numbers(50_000);
  expect(shown(before, before.with(10, -1).with(40_000, -2))).toHaveLength(15);
  const everyOther = before.map((item) => (item % 2 === 0 ? item : -item));
  expect(shown(before, everyOther)).toHaveLength(1 + 2 * 49_999);
});
