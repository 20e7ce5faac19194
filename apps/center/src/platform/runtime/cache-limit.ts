/** Options of an `LRUCache` that grows to this many entries. With `max`, it allocates them all at the start. */
export function entriesUpTo(count: number): { maxSize: number; sizeCalculation: () => number } {
  return { maxSize: count, sizeCalculation: () => 1 };
}
