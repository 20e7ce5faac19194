import { Buffer } from 'node:buffer';
import { expect, it, onTestFinished, vi } from 'vitest';

it('compares byte arrays without iterating over them', () => {
  const [bytes, same] = [Buffer.of(0, 1, 2).subarray(1), Buffer.of(1, 2)];
  const iterate = vi.spyOn(Object.getPrototypeOf(Uint8Array.prototype) as Uint8Array, Symbol.iterator);
  onTestFinished(() => iterate.mockRestore());
  expect({ bytes }).toEqual({ bytes: same });
  expect(iterate).not.toHaveBeenCalled();
});

it.each([
  ['another byte', Buffer.of(1, 3)],
  ['another length', Buffer.of(1, 2, 0)],
  ['one with a further property', Object.assign(Buffer.of(1, 2), { extra: 1 })],
  ['another class', Uint8Array.of(1, 2)],
  ['an array', [1, 2]],
])('tells a Buffer from %s', (_, other) => {
  expect({ bytes: Buffer.of(1, 2) }).not.toEqual({ bytes: other });
});
