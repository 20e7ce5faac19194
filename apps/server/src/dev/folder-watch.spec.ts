import { join } from 'node:path';
import { expect, it, onTestFinished, vi } from 'vitest';
import { watchFolder } from './folder-watch.js';

it('checks a folder that cannot be watched, one call at a time', async () => {
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  const calls: (() => void)[] = [];
  const look = () => new Promise<void>((resolve) => calls.push(resolve));
  const stop = watchFolder(join(import.meta.dirname, 'missing'), look);
  await vi.advanceTimersByTimeAsync(5_500);
  expect(calls).toHaveLength(1);
  calls[0]();
  await vi.advanceTimersByTimeAsync(0);
  expect(calls).toHaveLength(2);

  const stopped = vi.fn();
  void stop().then(stopped);
  await vi.advanceTimersByTimeAsync(5_000);
  expect(stopped).not.toHaveBeenCalled();
  calls[1]();
  await vi.advanceTimersByTimeAsync(5_000);
  expect([stopped.mock.calls.length, calls.length]).toEqual([1, 2]);
});
