import { HoldLimitError, type JobRun } from '@conclave/client';
import { type JobCheck } from '../checks/job-check.js';
import { type WorkerProcess } from '../workers/worker-process.js';
import { type Draw } from '../world/fate.js';

const graceMs = 5_000;

/** Separates a check from the SDK's timer for the same moment. */
const toleranceMs = 10;

/** The work of a run that exceeds `maxHold`. It returns within the grace period, or hangs. */
export async function exceedLimit(
  process: WorkerProcess,
  check: JobCheck,
  { dueAt, signal }: JobRun,
  draw: Draw,
): Promise<void> {
  const { clock } = process;
  const time = dueAt.getTime();
  const maxHoldMs = check.plan.maxHoldMs!;
  const limitAt = clock.monotonic() + maxHoldMs;
  signal.addEventListener('abort', () => {
    if (signal.reason instanceof HoldLimitError && clock.monotonic() < limitAt - toleranceMs)
      check.failLimit(time, 'was aborted before its limit');
  });
  await process.pause(maxHoldMs);
  clock.setTimer(toleranceMs, () => {
    if (!signal.aborted) check.failLimit(time, 'was not aborted at its limit');
  });
  const hangs = draw.chance(0.6);
  await process.pause(hangs ? graceMs - toleranceMs : draw.between(toleranceMs, graceMs - toleranceMs));
  check.exceededLimit(time);
  if (hangs) await new Promise(() => undefined);
}
