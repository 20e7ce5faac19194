const deletesPerCopyMin = 256;

/**
 * A map for many short-lived entries. Deletes make V8 replace a Map's table. Once a table is in the old generation, so
 * are its successors, and they keep deleted entries alive until a full collection. A copy starts young again.
 */
export class ChurnMap<K, V> {
  private entries = new Map<K, V>();
  private deletes = 0;

  get size(): number {
    return this.entries.size;
  }

  get(key: K): V | undefined {
    return this.entries.get(key);
  }

  set(key: K, value: V): void {
    this.entries.set(key, value);
  }

  delete(key: K): void {
    if (!this.entries.delete(key) || ++this.deletes < deletesPerCopyMin + this.size) return;
    this.deletes = 0;
    this.entries = new Map(this.entries);
  }

  /** In insertion order. It skips keys that are deleted or added during the iteration. */
  *keys(): Generator<K> {
    for (const key of [...this.entries.keys()]) if (this.entries.has(key)) yield key;
  }
}

export class ChurnSet<T> extends ChurnMap<T, true> {
  add(item: T): void {
    this.set(item, true);
  }
}
