import { etcdserverpb } from '@conclave/protocol';
import { holdsProfile } from '../holds/hold-profile.js';
import { type PlantedBug } from './planted-bug.js';

const { TxnRequest } = etcdserverpb;

/** Enough for a healthy store to commit the deletion before the SDK aborts. */
const releaseMs = 30;

/** Replaces the conditional deletion of a key by the deletion of its queue. */
function deleteQueue(request: Uint8Array): Uint8Array {
  const key = TxnRequest.decode(request).compare[0].key.toString();
  const name = key.slice(0, key.lastIndexOf('/'));
  const value = { key: Buffer.from(`${name}/`), range_end: Buffer.from(`${name}0`), prev_kv: false };
  return TxnRequest.encode({
    compare: [],
    success: [{ request: { $case: 'request_delete_range', value } }],
    failure: [],
  }).finish();
}

export const holdBugs: readonly PlantedBug[] = [
  {
    name: 'limit-releases-before-abort',
    story: 'a client deletes the key of a holder that reaches maxHold, and aborts its signal only afterwards',
    profile: holdsProfile,
    violates: 'M7',
    limitedHold: ({ client, clock }, held, maxHoldMs) => {
      clock.setTimer(maxHoldMs - releaseMs, () => {
        if (held.isHeld()) client.kv.delete(held.key).catch(() => undefined);
      });
    },
  },
  {
    name: 'exit-deletes-successor',
    story: "an exit frees a name without comparing revisions, and so deletes its successor's key",
    profile: holdsProfile,
    violates: 'M8',
    exitRequest: deleteQueue,
  },
];
