import { expect, it } from 'vitest';
import { newestRelease } from './newest-release.js';

it('compares release numbers by value, and ignores responses that have not arrived', () => {
  expect(newestRelease('9', undefined, '10', '8')).toBe('10');
  expect(newestRelease('5', '4', undefined)).toBe('5');
});
