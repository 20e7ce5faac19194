import { type Entry } from '@conclave/client';
import { type StoreClient } from '../../platform/runtime/runtime.js';

/** A release can have a megabyte, so pages are short. */
const pageSize = 16;

/** The rows below a prefix that ends with a slash, in pages. */
export async function* entriesUnder({ kv }: StoreClient, prefix: string): AsyncGenerator<Entry> {
  const rangeEnd = `${prefix.slice(0, -1)}0`;
  for (let from = prefix; ;) {
    const { entries } = await kv.range(from, { rangeEnd, limit: pageSize });
    yield* entries;
    if (entries.length < pageSize) return;
    from = `${entries.at(-1)!.key}\0`;
  }
}
