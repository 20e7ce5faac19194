import { type KeyChange, type Revision } from '@conclave/client';
import { type InstanceId, type InstanceRow } from '@conclave/config-model';
import { defer, map, type Observable, switchMap } from 'rxjs';
import { type StoreClient } from '../../platform/runtime/runtime.js';
import { instanceRoot } from '../../platform/store/live-rows.js';
import { boundedReport } from '../instance/missing-report.js';
import { hasStopped, stateAfterRemoval } from '../processes/lifecycle.js';
import { reportOf, unlessCompacted } from '../processes/report-replay.js';

/** Covers the restart of a center, without a checkpoint that would have to be written all the time. */
const replayedRevisions = 10_000n;

/** The end of an instance's row. */
export interface Departure {
  readonly id: InstanceId;
  readonly revision: Revision;
  /** When this center learned of it. The journal's write limit can delay the record by much more. */
  readonly seenAt: number;
  /** The last report, only if the process has crashed or is silent. */
  readonly lastReport?: InstanceRow;
}

/** Emits the departures of each revision, beginning with the recent history. */
export function departures$(client: StoreClient, wall: () => number): Observable<readonly Departure[]> {
  const options = { prefix: true, filter: ['delete'], prevKv: true, trackKeys: false } as const;
  return defer(() => replayedRange(client)).pipe(
    switchMap(({ start, end }) =>
      client.watch.events(instanceRoot, { ...options, fromRevision: start + 1n }).pipe(
        map(({ revision, changes }) => {
          const departures = changes.flatMap((change) => departuresOf(change, revision, Math.floor(wall())));
          return revision > end ? departures : departures.map(undated);
        }),
      ),
    ),
  );
}

/** `crashed` says that the process ended when its row did. For a replayed departure, that time is unknown. */
function undated(departure: Departure): Departure {
  const { lastReport } = departure;
  return lastReport?.crashed
    ? { ...departure, lastReport: { ...lastReport, crashed: undefined } }
    : departure;
}

/** Finds the oldest revision to replay that is not compacted, by binary search. */
async function replayedRange({
  kv,
}: StoreClient): Promise<{ readonly start: Revision; readonly end: Revision }> {
  const isRetained = async (revision: Revision): Promise<boolean> =>
    (await kv.range(instanceRoot, { revision }).catch(unlessCompacted)) !== undefined;
  const { revision: end } = await kv.range(instanceRoot);
  let high = end;
  let low = high > replayedRevisions ? high - replayedRevisions : 1n;
  for (let probe = low; low < high; probe = (low + high) / 2n) {
    if (await isRetained(probe)) high = probe;
    else low = probe + 1n;
  }
  return { start: high, end };
}

function departuresOf(
  { type, key, prev }: KeyChange,
  revision: Revision,
  seenAt: number,
): readonly Departure[] {
  const report = type === 'delete' && prev !== undefined ? reportOf(key, prev) : undefined;
  if (report === undefined) return [];
  const { id, row } = report;
  const isMissing = !hasStopped(stateAfterRemoval(row, 'deleted'));
  const departure = { id, revision, seenAt, ...(isMissing && { lastReport: boundedReport(row) }) };
  // A client that has moved back from its alias deleted that row without ending.
  const alias = row.sharedId?.alias.slice(0, 255) ?? id.instance;
  return alias === id.instance
    ? [departure]
    : [{ id: { ...id, instance: alias }, revision, seenAt }, departure];
}
