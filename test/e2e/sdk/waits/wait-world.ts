import { type ConclaveClient } from '@conclave/client';
import { filter, firstValueFrom, type Observable, Subject } from 'rxjs';

/** The surroundings of a wait. */
export interface WaitWorld {
  readonly client: ConclaveClient;
  readonly endpoint: string;
  /** A name that is unique to this process. */
  readonly mark: string;
  /** Resolves when the store is unreachable, or at once if it never was reachable. */
  away(): Promise<void>;
  /** Resolves when the test reports that the store is back. This does not keep the process running. */
  readonly back: Promise<void>;
}

/** Waits for something. Resolves when it has happened. */
export type Wait = (world: WaitWorld) => Promise<unknown>;

/** Runs `prepare`, then starts a wait while the store is unreachable. */
export function whileAway<T>(
  prepare: (world: WaitWorld) => Promise<T>,
  wait: (prepared: T, world: WaitWorld) => Promise<unknown>,
): Wait {
  return async (world) => {
    const prepared = await prepare(world);
    await world.away();
    return wait(prepared, world);
  };
}

/** A call that is made while the store is unreachable. */
export function call(wait: (world: WaitWorld) => Promise<unknown>): Wait {
  return whileAway(
    () => Promise.resolve(),
    (_, world) => wait(world),
  );
}

/** Subscribes until the store is back. Nothing else waits meanwhile. */
export function subscribed(source: (world: WaitWorld) => Observable<unknown>): Wait {
  return async (world) => {
    // This subscription opens the connection. Background reading then uses it, and must not keep the process
    // running.
    world.client.config.document$('absent').subscribe().unsubscribe();
    const subscription = source(world).subscribe();
    await world.back;
    subscription.unsubscribe();
  };
}

/** Waits for the first matching value, which only comes after the store is back. */
export function first<T>(
  source: (world: WaitWorld) => Observable<T>,
  passes: (value: T) => boolean = () => true,
): Wait {
  return (world) => firstValueFrom(source(world).pipe(filter(passes)));
}

export async function firstOf<T>(items: AsyncIterable<T>, passes: (item: T) => boolean = () => true) {
  for await (const item of items) if (passes(item)) return item;
  return undefined;
}

/** Holds something until the store is back, then releases it. */
export function holding<T>(
  take: (world: WaitWorld) => Promise<T>,
  giveBack: (held: T) => Promise<unknown>,
  watch: (held: T) => Observable<unknown> = () => new Subject(),
): Wait {
  return async (world) => {
    const held = await take(world);
    const subscription = watch(held).subscribe();
    await world.back;
    subscription.unsubscribe();
    await giveBack(held);
  };
}

/** Accepts an error with this code as the end of a wait. */
export function expecting(code: string): (error: unknown) => void {
  return (error) => {
    if ((error as { code?: unknown }).code !== code) throw error;
  };
}
