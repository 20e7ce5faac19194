import { expect, it } from 'vitest';
import { ClientDrain } from './client-drain.js';

it.each([
  [0, 5_000],
  [25_000, 27_000],
])('after moves that took %i ms, waits for a stuck call until %i ms', async (movesMs, endsAt) => {
  let now = 0;
  const clock = { now: () => now, after: (ms: number, run: () => void) => ((now += ms), run()) };
  const methods = new Map([['Put', { kind: 'unary', started: 2, handledByCode: [1] }]]);
  const drain = new ClientDrain({ clock, grpc: { stats: { methods } } } as never);
  now = movesMs;
  await drain.unaryCallsDone();
  expect(now).toBe(endsAt);
});
