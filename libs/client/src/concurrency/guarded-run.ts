import { settledWithin } from '../base/cancellation.js';
import { isConclaveError, LockLostError, type LossReason } from '../base/errors.js';
import { type Clock } from '../base/runtime.js';
import { type Held } from './held.js';

/**
 * Runs a function under a lock or leadership. After a loss it waits at most `graceMs` for the function to
 * end. It does not release the lock.
 *
 * @throws what the function throws; LockLostError (rejects) when the lock was lost while the function ran,
 * even if the function returned normally. `stillRunning` says that the function had not ended within the
 * grace period.
 */
export async function runGuarded<T>(
  clock: Clock,
  held: Held,
  what: string,
  fn: () => Promise<T>,
  graceMs: number,
): Promise<T> {
  let running = true;
  const work = held
    .runWithin(() => Promise.resolve().then(fn))
    .finally(() => {
      running = false;
    });
  work.catch(() => undefined);
  await endOrLoss(clock, held.signal, work, graceMs);
  if (running) {
    const reason = lossReasonOf(held.signal.reason);
    throw new LockLostError(`${what} is lost (${reason}) and its function still runs`, reason, true);
  }
  const result = await work;
  // A blocked event loop may have delayed every timer, so the clock is checked once more.
  held.assertHeld();
  return result;
}

async function endOrLoss(
  clock: Clock,
  signal: AbortSignal,
  work: Promise<unknown>,
  graceMs: number,
): Promise<void> {
  let onAbort = (): void => undefined;
  const lost = new Promise<void>((resolve) => {
    onAbort = resolve;
    signal.addEventListener('abort', onAbort, { once: true });
  });
  if (!signal.aborted) await Promise.race([work.catch(() => undefined), lost]);
  signal.removeEventListener('abort', onAbort);
  if (signal.aborted) await settledWithin(clock, graceMs, work);
}

function lossReasonOf(error: unknown): LossReason {
  return isConclaveError(error) && error instanceof LockLostError ? error.lossReason : 'lease-expired-local';
}
