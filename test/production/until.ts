import { setTimeout as delay } from 'node:timers/promises';

/** Polls a condition. Unlike `vi.waitFor`, it also works outside Vitest. The default timeout only detects hangs. */
export async function until(
  expected: string,
  isMet: () => boolean | Promise<boolean>,
  { timeoutMs = 120_000, intervalMs = 50 } = {},
): Promise<void> {
  const deadline = performance.now() + timeoutMs;
  while (!(await isMet())) {
    if (performance.now() > deadline) throw new Error(`timed out waiting for ${expected}`);
    await delay(intervalMs);
  }
}
