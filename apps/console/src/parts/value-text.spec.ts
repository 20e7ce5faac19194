import { expect, it } from 'vitest';
import { displayText } from './value-text.js';

it('shows different values differently', () => {
  const values = [1000, '1000', '"1000"', ' 1000', true, 'true', null, 'null', [1], '[1]', '', '""'];
  expect(new Set(values.map((value) => displayText(value))).size).toBe(values.length);
});

it('quotes only the strings that need it', () => {
  expect(['1000', 'db-1 ', 'db-1', '200ms'].map((value) => displayText(value))).toEqual([
    '"1000"',
    '"db-1 "',
    'db-1',
    '200ms',
  ]);
});
