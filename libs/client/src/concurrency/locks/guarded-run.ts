import { type Subscription } from 'rxjs';
import { settledWithin } from '../../base/cancellation.js';
import { HoldLimitError, LockLostError, type LossReason } from '../../base/errors.js';
import { type Clock } from '../../base/runtime.js';
import { type Held } from '../claims/held.js';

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
  const loss = await endOrLoss(clock, held, work, graceMs);
  // The function's own error is mostly a result of the abort. A blocked event loop may have delayed the limit's timer.
  if (!held.isHeld() && held.signal.reason instanceof HoldLimitError) {
    const cause = running ? undefined : await errorOf(work);
    throw new HoldLimitError(what, running, { cause });
  }
  if (running) {
    const reason = loss ?? 'lease-expired-local';
    throw new LockLostError(`${what} is lost (${reason}) and its function still runs`, reason, true);
  }
  const result = await work;
  held.assertHeld();
  return result;
}

function errorOf(work: Promise<unknown>): Promise<unknown> {
  return work.then(
    () => undefined,
    (error: unknown) => error,
  );
}

/** Uses `validity$`, so that the handle makes its signal only if the function reads it. */
async function endOrLoss(
  clock: Clock,
  { validity$ }: Held,
  work: Promise<unknown>,
  graceMs: number,
): Promise<LossReason | undefined> {
  let loss: LossReason | undefined;
  let subscription: Subscription | undefined;
  await new Promise<unknown>((resolve) => {
    work.then(resolve, resolve);
    subscription = validity$.subscribe((validity) => {
      if (validity.kind !== 'lost') return;
      loss = validity.reason;
      resolve(undefined);
    });
  });
  subscription?.unsubscribe();
  if (loss !== undefined) await settledWithin(clock, graceMs, work);
  return loss;
}
