import { expect, it } from 'vitest';
import { QuotaWarning } from './quota-warning.js';

/** Each step is the time in minutes, the bytes in use, and whether the alarm is raised. */
function logged(
  quotaBytes: number,
  steps: readonly (readonly [number, number, boolean?])[],
  hasRetention = false,
): string[] {
  const lines: string[] = [];
  const log = (message: string): void => void lines.push(message);
  const warning = new QuotaWarning(
    { debug: log, info: log, warn: log, error: log },
    quotaBytes,
    hasRetention,
  );
  for (const [minute, usedBytes, isRaised = false] of steps)
    warning.check(minute * 60_000, usedBytes, isRaised);
  return lines;
}

it('warns from 80% of the quota, at most every ten minutes', () => {
  const lines = logged(1_000, [
    [0, 799],
    [1, 800],
    [2, 700],
    [3, 850],
    [11, 900],
    [30, 500],
  ]);
  expect(lines.map((line) => /\d+%/.exec(line)?.[0])).toEqual(['80%', '90%']);
});

it('does not warn without a quota', () => {
  expect(logged(0, [[0, 1e12]])).toEqual([]);
});

it('names the recovery command each time the alarm is raised', () => {
  const lines = logged(0, [
    [0, 1, true],
    [1, 1, true],
    [2, 1],
    [3, 1, true],
  ]);
  expect(lines).toEqual(Array(2).fill(expect.stringMatching(/NOSPACE.*conclave alarm recover/)));
});

it('recommends a retention only if none is set', () => {
  expect(logged(1_000, [[0, 800]])[0]).toContain('--auto-compaction-retention');
  expect(logged(1_000, [[0, 800]], true)[0]).not.toContain('--auto-compaction-retention');
});
