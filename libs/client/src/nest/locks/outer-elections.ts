import { heldByChain } from '../../concurrency/claims/held-chain.js';
import { type Held } from '../../concurrency/claims/held.js';

const key = Symbol.for('@conclave/client/nest/outer-elections');

/**
 * The elections that the decorators above a `@WithLock` name. Those decorators check the leadership before the wait
 * for the lock, so it must be checked again after that wait.
 */
export class OuterElections {
  private readonly names: string[] = [];

  /** Collects the elections of the decorators that are applied to the method from now on. */
  static of(target: object, method: string | symbol): OuterElections {
    const elections = new OuterElections();
    Reflect.defineMetadata(key, [...locksOf(target, method), elections], target, method);
    return elections;
  }

  static add(election: string, target: object, method: string | symbol): void {
    for (const { names } of locksOf(target, method)) names.push(election);
  }

  /** @throws LeadershipLostError when a leadership under which the call began has ended. */
  assertHeld(): void {
    for (const name of this.names) (heldByChain('leadership', name) as Held | undefined)?.assertHeld();
  }
}

function locksOf(target: object, method: string | symbol): readonly OuterElections[] {
  return (Reflect.getOwnMetadata(key, target, method) ?? []) as readonly OuterElections[];
}
