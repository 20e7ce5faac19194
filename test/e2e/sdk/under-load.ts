import { expect } from 'vitest';

/** Runs each operation in three loops during ten rotations, and returns how many have succeeded. None may fail. */
export async function underLoad(
  operations: readonly (() => Promise<unknown>)[],
  rotate: (round: number) => Promise<void>,
): Promise<number> {
  const failures: unknown[] = [];
  let [count, isDone] = [0, false];
  const loops = [...operations, ...operations, ...operations].map(async (operation) => {
    while (!isDone && failures.length < 10)
      await operation().then(
        () => (count += 1),
        (error) => failures.push(error),
      );
  });
  try {
    for (let round = 1; round <= 10; round += 1) {
      const before = count;
      await rotate(round);
      await expect.poll(() => count >= before + 20 || failures, { interval: 5 }).toBe(true);
    }
  } finally {
    isDone = true;
    await Promise.all(loops);
  }
  expect(failures).toEqual([]);
  return count;
}
