import { type Held } from '@conclave/client';

/** How many holders a kind of lock admits. Holders of different kinds exclude each other. */
export interface Access {
  readonly names: readonly string[];
  readonly kind: 'exclusive' | 'semaphore' | 'reader';
}

export const semaphoreLimit = 2;

/**
 * The time for which one holder's work may rely on its lock or leadership. The model derives it from the options and
 * the faults, and takes nothing from the SDK but the results of `assertHeld` and `remainingMs`.
 */
export class Hold {
  /** The number of functions and background steps that are running. */
  working = 0;
  /** The end of the time that the SDK has promised. */
  promisedUntil = 0;
  /** Until then, the key must outlast running work, also after its signal has aborted. No default time lowers it. */
  keptUntil = Infinity;

  constructor(
    readonly title: string,
    readonly access: Access,
    readonly held: Held,
    readonly ttlMs: number,
  ) {}

  /** A fault or `maxHold` may end the hold at this time. Promises stay valid. */
  mayEndAt(at: number): void {
    this.keptUntil = Math.min(this.keptUntil, at);
  }

  /** The application itself has limited the hold, which also withdraws the earlier promises. */
  limitTo(at: number): void {
    this.mayEndAt(at);
    this.promisedUntil = Math.min(this.promisedUntil, at);
  }

  /** The rule that another holder would break now, if any. */
  protectionAt(now: number): 'promised time' | 'running work' | undefined {
    if (this.working === 0) return undefined;
    // One millisecond covers the rounding of fractional times.
    if (now < this.promisedUntil - 1) return 'promised time';
    return now < this.keptUntil - 1 ? 'running work' : undefined;
  }
}

/** The earlier holds that a new one must not overlap. */
export function conflictsOf({ access }: Hold, earlier: readonly Hold[], now: number): readonly Hold[] {
  const others = earlier.filter(
    (other) => other.protectionAt(now) !== undefined && sharesName(other.access, access),
  );
  const isShared = others.every((other) => other.access.kind === access.kind);
  if (isShared && access.kind === 'reader') return [];
  if (isShared && access.kind === 'semaphore' && others.length < semaphoreLimit) return [];
  return others;
}

export function sharesName(one: Access, other: Access): boolean {
  return one.names.some((name) => other.names.includes(name));
}
