import { expect, it } from 'vitest';
import { FaultDetector, type ProgressSample } from './fault-detector.js';

const idle: ProgressSample = {
  writtenBatch: 0,
  durableBatch: 0,
  lastIndex: 0,
  commit: 0,
  clusterCommit: 0,
  applied: 0,
  flushed: 0,
  isApplying: false,
  isFlushBlocking: false,
  isDiskFull: false,
};

type History = (tick: number) => Partial<ProgressSample>;

it.each<[string, string, History]>([
  ['an idle member', 'no fault', () => ({})],
  ['a log that is always busy', 'no fault', (tick) => ({ writtenBatch: tick + 9, durableBatch: tick })],
  ['a large delete', 'no fault', (tick) => ({ clusterCommit: tick, isApplying: true })],
  ['a constant lag', 'no fault', (tick) => ({ clusterCommit: tick + 10, applied: tick })],
  ['slow flushes', 'no fault', (tick) => ({ isFlushBlocking: true, flushed: Math.floor(tick / 20) })],
  ['a write that never ends', 'stalled at 3', () => ({ writtenBatch: 1, clusterCommit: 1 })],
  ['a flush that never ends', 'stalled at 30', () => ({ isFlushBlocking: true })],
  ['entries that never arrive', 'lagging at 5', () => ({ clusterCommit: 1 })],
  ['entries that trickle in', 'lagging at 30', (tick) => ({ clusterCommit: 1_000, applied: tick })],
  ['a write that waits for space', 'full at 0', () => ({ writtenBatch: 1, isDiskFull: true })],
])('%s: %s', (_, expected, history) => {
  const detector = new FaultDetector(1);
  let found: string | undefined;
  for (let tick = 0; tick < 100; tick++) {
    detector.tick({ ...idle, ...history(tick) });
    found ??= detector.fault && `${detector.fault.cause} at ${tick}`;
  }
  expect(found ?? 'no fault').toBe(expected);
});

it('remembers a slow write for a while', () => {
  const detector = new FaultDetector(1);
  for (let tick = 0; tick <= 2; tick++) detector.tick({ ...idle, writtenBatch: 1 });
  for (const remembered of [2, 0]) {
    for (let tick = 0; tick < 7; tick++) detector.tick(idle);
    expect(detector.slowestWrite).toBe(remembered);
  }
});
