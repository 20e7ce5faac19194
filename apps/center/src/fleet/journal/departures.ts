import { type KeyChange, type Revision } from '@conclave/client';
import {
  ConfigModelError,
  decodeInstance,
  type InstanceId,
  type InstanceRow,
  parseKey,
  stopCapability,
} from '@conclave/config-model';
import { defer, map, type Observable, switchMap } from 'rxjs';
import { type StoreClient } from '../../platform/runtime/runtime.js';
import { isCompacted } from '../../platform/store/store-errors.js';
import { boundedReport } from '../instance/missing-report.js';

const instanceRoot = '/conclave/instances/';
/** Covers the restart of a center, without a checkpoint that would have to be written all the time. */
const replayedRevisions = 10_000n;

/** The end of an instance's row. */
export interface Departure {
  readonly id: InstanceId;
  readonly revision: Revision;
  /** When this center learned of it. The journal's write limit can delay the record by much more. */
  readonly seenAt: number;
  /** The last report, only if its SDK announces stops and did not. */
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
  const isRetained = (revision: Revision): Promise<boolean> =>
    kv.range(instanceRoot, { revision }).then(
      () => true,
      (error: unknown) => {
        if (isCompacted(error)) return false;
        throw error;
      },
    );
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
  if (type !== 'delete' || prev === undefined) return [];
  try {
    const parsed = parseKey(key);
    if (parsed?.kind !== 'instance') return [];
    const { id } = parsed;
    const row = decodeInstance(new TextDecoder().decode(prev));
    const hasStopped = row.stopping === true && row.crashed !== true;
    const isUnannounced = row.capabilities?.includes(stopCapability) === true && !hasStopped;
    const departure = { id, revision, seenAt, ...(isUnannounced && { lastReport: boundedReport(row) }) };
    // A client that has moved back from its alias deleted that row without ending.
    const alias = row.sharedId?.alias.slice(0, 255) ?? id.instance;
    return alias === id.instance
      ? [departure]
      : [{ id: { ...id, instance: alias }, revision, seenAt }, departure];
  } catch (error) {
    if (error instanceof ConfigModelError) return [];
    throw error;
  }
}
