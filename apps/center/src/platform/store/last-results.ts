import { LRUCache } from 'lru-cache';

/** Requests can name any environment, so the number of results is bounded. */
const resultsMax = 8;

/** Keeps the last result for each name, while the immutable objects that it was computed from stay the same. */
export class LastResults<Result> {
  private readonly known = new LRUCache<string, { inputs: readonly WeakRef<object>[]; result: Result }>({
    max: resultsMax,
  });

  of(name: string, inputs: readonly object[], compute: () => Result): Result {
    const last = this.known.get(name);
    if (last?.inputs.every((input, at) => input.deref() === inputs[at]) === true) return last.result;
    const result = compute();
    this.known.set(name, { inputs: inputs.map((input) => new WeakRef(input)), result });
    return result;
  }
}
