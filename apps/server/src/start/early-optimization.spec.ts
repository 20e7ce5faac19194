import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { optimizationFlag, optimizeEarly } from './early-optimization.js';

/** Calls a small function 1,000 times, and returns whether V8 has selected it for its optimizing compiler. */
async function isOptimized(flag: string | undefined) {
  const program = `
    ${flag === undefined ? '' : `require('v8').setFlagsFromString('${flag}');`}
    function handler(n) { return n % 7 + n % 5 + n % 3 + n % 11; }
    Array.from({ length: 1000 }).forEach((_, n) => handler(n));`;
  const flags = ['--trace-opt', '--no-concurrent-recompilation', '--no-maglev', '--no-turbo-inlining'];
  const { stdout, stderr } = await promisify(execFile)(process.execPath, [...flags, '-e', program]);
  expect(stderr).toBe('');
  return /JSFunction handler.*TURBOFAN/.test(stdout);
}

describe('early optimization', () => {
  it.each([
    ['14.6.202.34-node.59', '--invocation-count-for-turbofan=375'],
    ['15.1.146.11-node.14', undefined],
  ])('selects only a flag that V8 %s is known to have', (release, expected) => {
    expect(optimizationFlag(release)).toBe(expected);
  });

  it('waits until the holders of many leases have reconnected', () => {
    vi.useFakeTimers();
    onTestFinished(() => void vi.useRealTimers());
    const [few, many] = [vi.fn(), vi.fn()];
    optimizeEarly(3, few);
    optimizeEarly(1_000, many);
    expect(few.mock.lastCall?.[0]).toBe(optimizationFlag());
    expect(many).not.toHaveBeenCalled();
    vi.advanceTimersByTime(15_000);
    expect(many.mock.calls).toEqual(few.mock.calls);
  });

  it.skipIf(optimizationFlag() === undefined)(
    'optimizes a function that V8 would still interpret',
    async () => {
      expect(await isOptimized(undefined)).toBe(false);
      expect(await isOptimized(optimizationFlag())).toBe(true);
    },
  );
});
