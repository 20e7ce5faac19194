import { expect, it } from 'vitest';
import { shortName } from './short-name.js';

it.each([
  ['worker-12', 'worker-12'],
  ['worker-6d5f7c9b8-x7k2p', 'work…7k2p'],
  ['😀😀😀😀😀😀😀😀😀1', '😀😀😀😀…😀😀😀1'],
])('keeps the start and the end of %s', (name, short) => expect(shortName(name, 9)).toBe(short));
