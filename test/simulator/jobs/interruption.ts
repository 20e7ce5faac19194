import { type JobCheck } from '../checks/job-check.js';
import { type Draw } from '../world/fate.js';
import { type ClockChange } from './calendar.js';
import { type JobInstance } from './job-instance.js';
import { type JobPlan } from './job-profile.js';

/** What keeps all instances from claiming one time: they cannot reach the store, or they restart. */
export type Interruption = 'outage' | 'restart';

export interface InterruptedFleet {
  readonly instances: readonly JobInstance[];
  /** The true date. */
  readonly now: () => number;
  readonly pause: (ms: number) => Promise<void>;
}

const periodMs = 10_000;
const graceMs = 9_000;
/** Enough to store the record of a new job. */
const leadMs = 1_500;

/** The other jobs are due so often that the next time would replace a late one. */
export function lateJob(change: ClockChange): JobPlan {
  return {
    name: 'late-job',
    schedule: { change, everySeconds: periodMs / 1_000 },
    ttlMs: 2 * graceMs,
    catchesUp: false,
    waitsForCompletion: false,
    slowMs: 0,
    failureShare: 0,
  };
}

/** Interrupts a healed fleet around the next time of a {@link lateJob}, and checks J7. */
export async function interrupt(
  kind: Interruption,
  { instances, now, pause }: InterruptedFleet,
  check: JobCheck,
  draw: Draw,
): Promise<void> {
  const time = Math.ceil((now() + leadMs) / periodMs) * periodMs;
  // It outlasts the request timeout, and leaves time for a retry.
  const endsAt = time + draw.between(3_500, 5_000);
  // An outage that begins during the claims leaves their outcomes unknown.
  await pause(time + (kind === 'outage' ? draw.between(-50, 150) : -500) - now());
  for (const instance of instances) {
    if (kind === 'outage') instance.machine.path.stall(endsAt - now());
    else instance.kill();
  }
  await pause(endsAt - now());
  if (kind === 'restart') for (const instance of instances) instance.start();
  await pause(time + graceMs - now());
  check.requireRun(time, kind);
}
