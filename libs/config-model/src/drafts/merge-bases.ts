import { formatRef, type NamespaceRef } from '../keyspace/namespace-ref.js';

type Bases = readonly NamespaceRef[];

export function sameBases(a: Bases, b: Bases): boolean {
  return a.map(formatRef).join() === b.map(formatRef).join();
}

/**
 * Merges two lists of bases. Each side's additions and removals apply, and so does each side's change in the order of
 * two bases. Undefined when no order satisfies both sides.
 */
export function mergeBaseLists(base: Bases, mine: Bases, theirs: Bases): Bases | undefined {
  const refs = new Map([...theirs, ...mine].map((ref) => [formatRef(ref), ref]));
  const [before, own, their] = [base.map(formatRef), mine.map(formatRef), theirs.map(formatRef)];
  const precedes = (a: string, b: string): boolean => {
    const [was, inOwn, inTheirs] = [before, own, their].map((list) =>
      list.includes(a) && list.includes(b) ? list.indexOf(a) < list.indexOf(b) : undefined,
    );
    return (inOwn === undefined || inOwn === was ? (inTheirs ?? inOwn) : inOwn) === true;
  };
  const pending = [...refs.keys()].filter(
    (name) => !before.includes(name) || (own.includes(name) && their.includes(name)),
  );
  const merged: NamespaceRef[] = [];
  while (pending.length > 0) {
    const at = pending.findIndex((name) => !pending.some((other) => precedes(other, name)));
    if (at < 0) return undefined;
    merged.push(refs.get(pending.splice(at, 1)[0]!)!);
  }
  return merged;
}
