import { op, type PutOptions } from '@conclave/client';
import { type Stage } from './job.js';

/** The folder of the keys that `fillKeys` writes, below the prefix of the job. */
export const keyFolder = 'keys/';

const putsPerTxn = 100;

/** Calls `each` with the numbers below `count`, `lanes` calls at a time. */
export async function inLanes(
  count: number,
  lanes: number,
  each: (at: number) => Promise<unknown>,
): Promise<void> {
  let next = 0;
  const lane = async (): Promise<void> => {
    while (next < count) await each(next++);
  };
  await Promise.all(Array.from({ length: lanes }, lane));
}

/** Puts `size` values of 100 bytes. The order of their revisions is not that of their keys. */
export function fillKeys({ client, size }: Stage, options: PutOptions = {}): Promise<void> {
  const value = Buffer.alloc(100, 'v');
  const put = (at: number) => op.put(keyFolder + String((at * 7919) % size).padStart(8, '0'), value, options);
  return inLanes(size / putsPerTxn, 8, (txn) => {
    const puts = Array.from({ length: putsPerTxn }, (_, at) => put(txn * putsPerTxn + at));
    return client.kv
      .txn()
      .do(...puts)
      .commit();
  });
}

/** The range of the keys that `fillKeys` writes, with their full names. */
export function filledRange({ prefix }: Stage): { readonly key: Buffer; readonly range_end: Buffer } {
  return {
    key: Buffer.from(prefix + keyFolder),
    range_end: Buffer.from(`${prefix}${keyFolder.slice(0, -1)}0`),
  };
}

export async function countKeys({ client }: Stage, folder: string): Promise<number> {
  return Number((await client.kv.range(folder, { prefix: true, countOnly: true })).count);
}
