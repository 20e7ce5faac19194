import { expect, it } from 'vitest';
import { pathText } from './path-text.js';

it.each([
  ['retry.limit', 'retry.limit'],
  [String.raw`retry\.limit`, 'retry.limit'],
  [String.raw`C:\temp`, String.raw`C:\temp`],
])('shows the path %s as %s', (path, text) => {
  expect(pathText(path)).toBe(text);
});
