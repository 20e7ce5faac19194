import { setImmediate } from 'node:timers/promises';

/** How many references `AbortSignal.any` has left in a signal. Node.js 20 never removes them. */
export function derivedSignalCount(signal: AbortSignal): number {
  const key = Object.getOwnPropertySymbols(signal).find((each) => each.description === 'kDependantSignals');
  return key === undefined ? 0 : (Reflect.get(signal, key) as ReadonlySet<unknown>).size;
}

/** Collects unreachable objects, and lets their finalizers run. Each finalizer can free further objects. */
export async function collectGarbage(): Promise<void> {
  for (let round = 0; round < 5; round += 1) {
    await setImmediate();
    globalThis.gc?.();
    await setImmediate();
  }
}
