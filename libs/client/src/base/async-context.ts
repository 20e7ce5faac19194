import { AsyncLocalStorage, AsyncResource } from 'node:async_hooks';
import { Observable } from 'rxjs';
import { checkPrivateParts, nodeJs } from './private-parts.js';

const resourceType = 'Conclave';
/** The descriptions of the symbols under which Node.js keeps a resource's stores: before version 24, and since. */
const storeSymbols: readonly unknown[] = ['kResourceStore', 'context_frame'];

/** Node.js has no API for an empty context, and a request may be what loads this module. */
const emptyContext = new AsyncResource(resourceType);
for (const symbol of Object.getOwnPropertySymbols(emptyContext))
  if (storeSymbols.includes(symbol.description)) Reflect.set(emptyContext, symbol, undefined);

/** Before version 24, a resource has such a symbol only while a storage is enabled, which would slow every promise. */
const hasStoreSymbol = [
  ...Object.getOwnPropertySymbols(emptyContext),
  Reflect.get(new AsyncLocalStorage(), 'kResourceStore') as symbol | undefined,
].some((symbol) => storeSymbols.includes(symbol?.description));
checkPrivateParts(
  nodeJs,
  hasStoreSymbol ? [] : ['context_frame'],
  'shared work can keep the context of the request that loaded the SDK',
);

/** Runs work that all callers share outside every `AsyncLocalStorage` context, so that it keeps no caller's. */
export function withoutContext<T>(work: () => T): T {
  // The second resource keeps an `enterWith()` from changing the shared one.
  return emptyContext.runInAsyncScope(() => new AsyncResource(resourceType).runInAsyncScope(work));
}

/** Binds a function to the caller's context. */
export function inThisContext<A extends unknown[], T>(fn: (...args: A) => T): (...args: A) => T {
  const context = new AsyncResource(resourceType);
  const storage = heldChainStorage<Link>();
  const chain = storage.getStore();
  return (...args) => {
    // A holder does not await a later callback, so a request for its lock from there is no deadlock.
    const keepsChain = chain === undefined || isWithin(storage.getStore(), chain);
    return context.runInAsyncScope(() => (keepsChain ? fn(...args) : storage.run(undefined, fn, ...args)));
  };
}

interface Link {
  readonly outer: Link | undefined;
}

function isWithin(link: Link | undefined, chain: Link): boolean {
  return link !== undefined && (link === chain || isWithin(link.outer, chain));
}

/** Notifies each subscriber in the context of its subscription, also if the source is shared. */
export function inSubscriberContext<T>(source$: Observable<T>): Observable<T> {
  return new Observable((subscriber) => {
    const notify = inThisContext((notification: () => void) => notification());
    // Adding the inner subscriber first lets a source see an unsubscription during its synchronous values.
    const linked$ = new Observable<T>((inner) => {
      subscriber.add(inner);
      source$.subscribe(inner);
    });
    linked$.subscribe({
      next: (value) => notify(() => subscriber.next(value)),
      error: (error: unknown) => notify(() => subscriber.error(error)),
      complete: () => notify(() => subscriber.complete()),
    });
  });
}

/** Identifies the run of a job that the call chain comes from. */
export const currentJobRun: AsyncLocalStorage<object> = new AsyncLocalStorage();

const chainKey = Symbol.for('@conclave/client/held-chain');

/** The locks of a call chain. It is on globalThis, so that two copies of the package see each other's locks. */
export function heldChainStorage<C>(): AsyncLocalStorage<C | undefined> {
  const known = globalThis as { [chainKey]?: AsyncLocalStorage<C | undefined> };
  return (known[chainKey] ??= new AsyncLocalStorage());
}
