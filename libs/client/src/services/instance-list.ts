import { type StateView } from '../watch/state.js';
import { type ServiceInstance } from './instance.js';

/** After more changes than this the list is sorted anew. */
const fewChanges = 32;

/**
 * The instances of a service, sorted by id. A change looks at the changed instances only.
 *
 * Invariant: `sorted` has the values of `byKey`.
 */
export class InstanceList {
  private readonly byKey = new Map<string, ServiceInstance>();
  private sorted: ServiceInstance[] | undefined;

  /** Without `all` only healthy instances are listed. */
  constructor(private readonly all: boolean) {}

  /** Takes each view of a state in turn. Returns a new list, or undefined when the list is as before. */
  after({
    changed,
    entries,
  }: Pick<StateView<ServiceInstance>, 'changed' | 'entries'>): readonly ServiceInstance[] | undefined {
    const kept = changed.size <= fewChanges ? this.sorted : undefined;
    let isChanged = this.sorted === undefined;
    for (const key of changed) {
      const found = entries.get(key)?.value;
      const now = this.all || found?.healthy === true ? found : undefined;
      const before = this.byKey.get(key);
      if (now === before) continue;
      isChanged = true;
      if (now === undefined) this.byKey.delete(key);
      else this.byKey.set(key, now);
      if (before !== undefined) kept?.splice(kept.indexOf(before, placeOf(kept, before.id)), 1);
      if (now !== undefined) kept?.splice(placeOf(kept, now.id), 0, now);
    }
    if (!isChanged) return undefined;
    this.sorted = kept ?? [...this.byKey.values()].sort((a, b) => (a.id < b.id ? -1 : 1));
    return this.sorted.slice();
  }
}

/** The index of the first instance whose id is not less than this one. */
function placeOf(sorted: readonly ServiceInstance[], id: string): number {
  let low = 0;
  for (let high = sorted.length; low < high;) {
    const middle = (low + high) >> 1;
    if ((sorted[middle]?.id ?? id) < id) low = middle + 1;
    else high = middle;
  }
  return low;
}
