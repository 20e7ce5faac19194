import { expect, it } from 'vitest';
import { localSourcesOf, sourceLimits } from './local-sources.js';

it('ignores malformed local sources, and withholds oversized values', () => {
  const long = 'x'.repeat(300);
  const file = { kind: 'file', name: 'f', values: [['a', 1], ['b', long], [long, 1], [3], 'c'] };
  const others = [null, { ...file, kind: 'new' }, { ...file, name: long }, { ...file, values: 1 }];
  expect(localSourcesOf([...others, file])).toEqual([{ ...file, values: [['a', 1], ['b']] }]);
  expect(localSourcesOf('text')).toEqual([]);
});

it('limits the paths of all local sources together', () => {
  const file = { kind: 'file', name: 'f', values: Array.from({ length: 150 }, (_, at) => [`k${at}`]) };
  expect(localSourcesOf([file, file, file]).flatMap(({ values }) => values)).toHaveLength(sourceLimits.paths);
});
