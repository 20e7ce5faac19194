import { expect, it } from 'vitest';
import { hasFailed, hidesFailure } from './failed-release.js';

it.each([
  [{ verdict: 'failed' }, 0, true],
  [{ verdict: 'working', afterVerdict: 'failed-later' }, 0, true],
  [{ verdict: 'failed' }, 1, false],
  [{ verdict: 'working' }, 0, false],
] as const)('the progress of %j with %i rejections hides a failure: %s', (row, rejected, expected) => {
  expect(hidesFailure(row, { rejected })).toBe(expected);
});

it('marks a release that has failed after its verdict', () => {
  expect(hasFailed({ verdict: 'working', afterVerdict: 'failed-later' })).toBe(true);
  expect(hasFailed({ verdict: 'working' })).toBe(false);
});
