import { type Observable } from 'rxjs';
import { type Backlog, pulled } from './pulled.js';

/** Keeps only the newest value. */
class Newest<T> implements Backlog<T, T> {
  private held: { readonly value: T } | undefined;

  push(value: T): void {
    this.held = { value };
  }

  take(): T | undefined {
    const { held } = this;
    this.held = undefined;
    return held?.value;
  }
}

/**
 * Iterates over the latest values of an observable, for a slow consumer. Each iteration of
 * `for await (const view of latest(state$))` gets the newest value. Values in between are dropped, but the last one
 * always arrives. The observable must not emit `undefined`.
 */
export function latest<T>(source$: Observable<T>): AsyncIterable<T> {
  return pulled(source$, () => new Newest<T>());
}
