import { expect, it } from 'vitest';
import { isMatch, piecesOf, wordsOf } from './matching.js';

it('wants every word, in any order and case', () => {
  expect(isMatch('shop / Billing', wordsOf(' billing SHOP '))).toBe(true);
  expect(isMatch('shop / billing', wordsOf('shop mail'))).toBe(false);
});

it('cuts out all that was typed, signs of expressions too', () => {
  expect(piecesOf('Retry.max of retry', wordsOf('retry max'))).toEqual([
    '',
    'Retry',
    '.',
    'max',
    ' of ',
    'retry',
    '',
  ]);
  expect(piecesOf('a(b) billing', wordsOf('bill (b) billing'))).toEqual(['a', '(b)', ' ', 'billing', '']);
  expect(piecesOf('as it is', [])).toEqual(['as it is']);
});
