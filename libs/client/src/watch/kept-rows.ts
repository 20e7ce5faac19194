import { Buffer } from 'node:buffer';
import { type CachedEntry } from '../cache/cache-store.js';

/** The bytes of a state's entries. A batch may take many turns, and a save meanwhile gets the rows before it. */
export class KeptRows {
  private readonly rows = new Map<string, CachedEntry>();
  /** The rows that were replaced since the last commit; undefined for a new key. */
  private readonly replaced = new Map<string, CachedEntry | undefined>();

  /** Compares the bytes too, because revisions repeat in a store that went back in time. */
  has({ key, value, modRevision }: CachedEntry): boolean {
    const row = this.rows.get(key);
    return row?.modRevision === modRevision && Buffer.compare(row.value, value) === 0;
  }

  set(row: CachedEntry): void {
    this.remember(row.key);
    this.rows.set(row.key, row);
  }

  delete(key: string): void {
    this.remember(key);
    this.rows.delete(key);
  }

  commit(): void {
    this.replaced.clear();
  }

  /** The rows at the last commit. */
  committed(): CachedEntry[] {
    const rows = [...this.rows.values()].filter(({ key }) => !this.replaced.has(key));
    for (const row of this.replaced.values()) if (row !== undefined) rows.push(row);
    return rows;
  }

  private remember(key: string): void {
    if (!this.replaced.has(key)) this.replaced.set(key, this.rows.get(key));
  }
}
