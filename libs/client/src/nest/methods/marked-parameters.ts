import { type LockHandle } from '../../concurrency/locks/mutex.js';

/** The values that the method decorators pass into marked parameters. */
export interface MarkedParameters {
  readonly heldLock?: LockHandle | undefined;
  readonly leaderSignal?: AbortSignal;
  readonly stopSignal?: AbortSignal;
  readonly scheduledAt?: Date;
}

type Marks = Readonly<Record<number, keyof MarkedParameters>>;

const key = Symbol.for('@conclave/client/nest/parameters');

function mark(kind: keyof MarkedParameters): ParameterDecorator {
  return (target, method, index) => {
    // Parameters of a constructor have no method name. They get no values.
    if (method === undefined) return;
    const known = (Reflect.getOwnMetadata(key, target, method) ?? {}) as Marks;
    Reflect.defineMetadata(key, { ...known, [index]: kind }, target, method);
  };
}

/**
 * The marked parameters of a method. The list is complete when the method decorators run, because parameter
 * decorators run first.
 */
export function markedParameters(
  target: object,
  method: string | symbol,
): readonly (readonly [number, keyof MarkedParameters])[] {
  const marks = (Reflect.getOwnMetadata(key, target, method) ?? {}) as Marks;
  return Object.entries(marks).map(([index, kind]) => [Number(index), kind]);
}

/**
 * Marks the parameter of a `@WithLock` method that gets the LockHandle. It is undefined when the method runs
 * without the lock.
 */
export function HeldLock(): ParameterDecorator {
  return mark('heldLock');
}

/**
 * Marks the parameter of a `@LeaderOnly` or `@LeaderCron` method that gets a signal for its leadership.
 * The signal aborts when the work should finish, while the last writes can still be guarded, or when
 * the leadership is lost.
 */
export function LeaderSignal(): ParameterDecorator {
  return mark('leaderSignal');
}

/**
 * Marks a parameter that gets an AbortSignal, in a method with one of the SDK's decorators. The signal aborts
 * when the method should finish: the application shuts down and waits for it, or its lock or leadership is
 * lost.
 */
export function StopSignal(): ParameterDecorator {
  return mark('stopSignal');
}

/**
 * Marks the parameter of a `@CronOnce` or `@LeaderCron` method that gets the scheduled time as a Date, also when the
 * run catches up. A requested run gets the time of the request.
 */
export function ScheduledAt(): ParameterDecorator {
  return mark('scheduledAt');
}
