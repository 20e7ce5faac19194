import { setTimeout as delay } from 'node:timers/promises';

/** It only detects hangs. */
const timeoutMs = 120_000;

/** Polls a condition. The fixture also runs outside Vitest, so it cannot use `vi.waitFor`. */
export async function until(expected: string, isMet: () => boolean | Promise<boolean>): Promise<void> {
  const deadline = performance.now() + timeoutMs;
  while (!(await isMet())) {
    if (performance.now() > deadline) throw new Error(`timed out waiting for ${expected}`);
    await delay(50);
  }
}
