import { type ProtocolError } from '@conclave/protocol';
import { type Slices } from '../../apply/effect.js';
import { SliceBudget } from '../../apply/slice-budget.js';
import { PinnedSource, type RangeSource } from '../../mvcc/range-source.js';
import { type MemberComponents } from '../member-components.js';
import { inSlices } from '../slices.js';

/** A read that compactions have overtaken so often runs without a pause. */
const restartsMax = 2;

/**
 * Reads one state of the store in slices, while writes go on between them. A compaction may remove that state meanwhile.
 * The read then begins again, because a caller who named no revision must not be told that it is compacted. If the
 * caller cancels, nothing is called back.
 */
export function readInSlices<T>(
  { store, clock }: Pick<MemberComponents, 'store' | 'clock'>,
  read: (source: RangeSource, budget: SliceBudget) => Slices<T>,
  isCancelled: () => boolean,
  done: (error: ProtocolError | undefined, result: T | undefined) => void,
): void {
  let source = new PinnedSource(store);
  let slices = read(source, new SliceBudget());
  let restarts = 0;
  const step = (): T | undefined => {
    if (source.currentRevision < source.compactRevision) {
      source = new PinnedSource(store);
      slices = read(source, ++restarts < restartsMax ? new SliceBudget() : new SliceBudget(Infinity));
    }
    const next = slices.next();
    return next.done === true ? next.value : undefined;
  };
  inSlices(clock, { step, isCancelled, done });
}
