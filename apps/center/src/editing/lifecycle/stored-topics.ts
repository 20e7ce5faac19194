import { type Entry, type Revision } from '@conclave/client';
import { topicKeys } from '@conclave/client/internal';
import { type StoreClient } from '../../platform/runtime/runtime.js';
import { below } from './object-keys.js';

const pageSize = 1_000;

export interface StoredTopic {
  readonly floorKey: string;
  /** Without values. */
  readonly messages: Entry[];
  /** The number of all its keys. */
  keys: number;
}

/**
 * Lists the topics in a scope's folder. The pages have different revisions, so a compaction cannot fail a long scan.
 *
 * Invariant: no message is listed without the older ones of its topic. A floor could otherwise pass one of them.
 */
export async function* storedTopics({ kv }: StoreClient, folder: string): AsyncGenerator<StoredTopic> {
  const options = { rangeEnd: below(folder.slice(0, -1)).rangeEnd, limit: pageSize, keysOnly: true };
  let topic: StoredTopic | undefined;
  let newest: Revision | undefined;
  for (let from: string | Uint8Array = folder; ;) {
    const { entries, more, revision } = await kv.range(from, options);
    newest ??= revision;
    for (const entry of entries) {
      const keys = topicKeys(`${folder}${entry.key.slice(folder.length).split('/', 1)[0]}/`);
      if (topic?.floorKey !== keys.floor) {
        if (topic !== undefined) yield topic;
        topic = { floorKey: keys.floor, messages: [], keys: 0 };
      }
      topic.keys += 1;
      if (entry.key.startsWith(keys.messages) && entry.modRevision <= newest) topic.messages.push(entry);
    }
    const last = entries.at(-1);
    if (!more || last === undefined) break;
    from = Uint8Array.from([...last.keyBytes, 0]);
  }
  if (topic !== undefined) yield topic;
}
