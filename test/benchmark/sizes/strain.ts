/** The load that a job put on one process. */
export interface Strain {
  readonly longestBlockMs: number;
  /** The highest resident memory, less that at the beginning. */
  readonly megabytes: number;
}

const tickMs = 2;

/** Measures this process until the returned function is called. A block is the time between two ticks of a timer. */
export function measureStrain(): () => Strain {
  const bytesBefore = process.memoryUsage.rss();
  let mostBytes = bytesBefore;
  let longestBlockMs = 0;
  let lastTick = performance.now();
  const tick = (): void => {
    const now = performance.now();
    longestBlockMs = Math.max(longestBlockMs, now - lastTick);
    lastTick = now;
    mostBytes = Math.max(mostBytes, process.memoryUsage.rss());
  };
  const timer = setInterval(tick, tickMs);
  return () => {
    clearInterval(timer);
    tick();
    return { longestBlockMs, megabytes: (mostBytes - bytesBefore) / 2 ** 20 };
  };
}
