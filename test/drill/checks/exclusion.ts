import { type History, type Row, type RowKind } from '../history.js';
import { type Finding, timeOf } from './finding.js';
import { lifetimesOf } from './lifetimes.js';

export function* checkExclusion(history: History): Iterable<Finding> {
  yield* overlaps(history, 'locked', 'unlocking', 'lock holders overlapped');
  yield* overlaps(history, 'elected', 'deposed', 'leaders overlapped');
}

/** A holder awaits both of its rows while it holds, so their order does not depend on timing. */
function* overlaps(history: History, begin: RowKind, end: RowKind, problem: string): Iterable<Finding> {
  const { killed, crashed } = lifetimesOf(history);
  let holder: Row | undefined;
  for (const row of history.rows) {
    const { at, kind, process, subject } = row;
    if (kind === end && holder?.process === process && holder.subject === subject) holder = undefined;
    if (kind !== begin) continue;
    if (holder !== undefined && at < Math.min(killed(holder.process), crashed(holder.process))) {
      const earlier = `${holder.process} (${holder.subject}, since ${timeOf(holder.at)})`;
      yield { problem, at, evidence: `${process} (${subject}) began before ${earlier} had ended` };
    }
    holder = row;
  }
}
