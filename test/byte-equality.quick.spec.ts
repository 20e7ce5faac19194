import { Buffer } from 'node:buffer';
import { expect, it, vi } from 'vitest';

it('compares byte arrays without iterating over them', () => {
  const [bytes, same] = [Buffer.of(0, 1, 2).subarray(1), Buffer.of(1, 2)];
  const compare = vi.spyOn(Buffer, 'compare');
  expect({ bytes }).toEqual({ bytes: same });
  expect(compare).toHaveBeenCalledOnce();
  compare.mockRestore();
});

it.each([
  ['another byte', Buffer.of(1, 3)],
  ['another length', Buffer.of(1, 2, 0)],
  ['another class', Uint8Array.of(1, 2)],
  ['an array', [1, 2]],
])('tells a Buffer from %s', (_, other) => {
  expect({ bytes: Buffer.of(1, 2) }).not.toEqual({ bytes: other });
});
