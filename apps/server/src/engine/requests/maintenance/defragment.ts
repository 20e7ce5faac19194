import { doublingBuckets } from '../../platform/meter.js';
import { asProtocolError } from '../decode.js';
import { type UnaryMethod } from '../method.js';
import { type MemberComponents } from '../member-components.js';
import { unary } from '../unary.js';

/** The same buckets as in etcd. */
const defragmentBuckets = doublingBuckets(0.1, 13);

/**
 * Maintenance.Defragment. The store reuses its free pages, so it is never rewritten, and its file does not
 * shrink. The response comes when all compacted history is removed from the file and everything applied is in
 * it. Status then shows the space that is really in use. Other requests are served meanwhile.
 *
 * The response has no header, as in etcd.
 */
export function defragmentMethod(parts: MemberComponents): UnaryMethod {
  const { meter, clock, compactor } = parts;
  const help = 'The latency distribution of backend defragmentation.';
  const durations = meter.histogram('etcd_disk_backend_defrag_duration_seconds', help, defragmentBuckets);
  let inFlight = 0;
  meter.observed(
    'etcd_disk_defrag_inflight',
    'Whether or not defrag is active on the member: 1 means active, 0 means not.',
    () => (inFlight > 0 ? 1 : 0),
  );
  return unary((_bytes, reply) => {
    const began = clock.now();
    inFlight++;
    compactor.whenDone((damage) => {
      inFlight--;
      if (damage !== undefined) return reply(asProtocolError(damage), undefined);
      durations.observe((clock.now() - began) / 1_000);
      reply(undefined, new Uint8Array(0));
    });
  });
}
