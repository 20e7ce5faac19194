import { expect, it } from 'vitest';
import { tableLines } from './table.js';

it.each([
  ['Zo\u00eb', 3],
  ['Zoe\u0308', 3],
  ['端口', 4],
  ['🚀', 2],
  ['👩\u200d💻', 2],
])('gives %s %d columns', (cell, columns) => {
  const [, row] = tableLines(['AUTHOR', 'RELEASE'], [[cell, '1']]);
  expect(row).toBe(`${cell}${' '.repeat('AUTHOR  '.length - columns)}1`);
});
