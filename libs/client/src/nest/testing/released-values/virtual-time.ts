import { type VirtualClock } from '../../../testing/virtual-clock.js';

const hangMs = 60_000;

/** Advances the clock until the work has ended. */
export async function finish(clock: VirtualClock, work: Promise<void> | undefined): Promise<void> {
  const progress = { hasEnded: false };
  void Promise.allSettled([work]).then(() => (progress.hasEnded = true));
  await clock.settle();
  for (let waitedMs = 0; !progress.hasEnded; waitedMs += 1_000) {
    if (waitedMs > hangMs) throw new Error(`the application has not started or stopped within ${hangMs} ms`);
    await clock.advance(1_000);
  }
  await work;
}
