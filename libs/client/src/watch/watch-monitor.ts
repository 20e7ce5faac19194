import { type Revision } from '../base/entry.js';
import { type WatchWarning } from '../base/host.js';

/**
 * The reason why a range is read again. Its history was compacted before it was delivered, another store
 * answers, or the audit found that a server did not deliver a change.
 */
export type ResyncReason = 'compacted' | 'store-replaced' | 'lost-change';

/** Receives the events of a watch that matter to operators. */
export interface WatchMonitor {
  /**
   * Called when a resync begins. Returns a function to call at its end, with the outcome, or with undefined
   * when the resync was given up.
   */
  resyncing(
    reason: ResyncReason,
  ): (outcome: { readonly revision: Revision; readonly changes: number } | undefined) => void;
  /** Called when `count` keys differ from what the server had delivered up to this revision. */
  lostChanges(count: number, position: Revision): void;
}

/** Makes the monitor of a watch. `range` is the first key of the watched range. */
export type MonitorOf = (range: string) => WatchMonitor;

const unwatched = (): void => undefined;

/** A monitor that only warns of changes that a server did not deliver. */
export function warningMonitor(range: string, warn: (warning: WatchWarning) => void): WatchMonitor {
  return {
    resyncing: () => unwatched,
    lostChanges: (count, position) => warn(lostChangeWarning(range, count, position)),
  };
}

function lostChangeWarning(range: string, keys: number, position: Revision): WatchWarning {
  return {
    code: 'watch-lost-change',
    message: `a watch on '${range}' missed ${keys} changed keys up to revision ${position} because a server lost them; the watch has now read them; check the members for corruption`,
    range,
    keys,
  };
}
