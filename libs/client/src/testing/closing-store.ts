import { type Observable, takeUntil } from 'rxjs';
import { ClosedError } from '../base/errors.js';
import { type KvStore } from '../base/kv-store.js';
import { failingStore } from '../memory/failing-store.js';

/**
 * A shared store as one client sees it: after that client has closed, its calls fail. It is a proxy, so that a test
 * can still spy on the calls of all clients through any `client.store`.
 *
 * @param closed$ emits when the client closes.
 */
export function closingStore(shared: KvStore, closed$: Observable<void>): KvStore {
  const replaced$ = shared.replaced$.pipe(takeUntil(closed$));
  let own: Partial<KvStore> = { replaced$ };
  closed$.subscribe(() => (own = { ...failingStore(() => new ClosedError()), replaced$ }));
  return new Proxy(shared, {
    get: (target, name): unknown => Reflect.get(Object.hasOwn(own, name) ? own : target, name),
  });
}
