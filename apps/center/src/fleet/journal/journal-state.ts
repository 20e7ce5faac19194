import { createHash } from 'node:crypto';
import { type FleetEvent } from '@conclave/center-api';
import { type Revision } from '@conclave/client';
import { rowVersion } from '@conclave/config-model';
import { type FailedStarts } from '../instance/failed-starts.js';

/** The number of an app's instances that an event counts, and whose health the state remembers. */
export const trackedMax = 1_000;

/** The recent events of one subject: health, builds, rejections or missing instances. */
export interface Series {
  /** Later changes may be merged into it. */
  readonly last: FleetEvent;
  /** The digests of the instances that it counts. */
  readonly counted: readonly string[];
  /** The times of the latest events, the oldest first. */
  readonly times: readonly number[];
}

export interface HealthState {
  /** Digests. */
  readonly unhealthy: readonly string[];
  /** Until a recovery: when the first instance became unhealthy, and when the last unhealthy one ended. */
  readonly incident?:
    | { readonly since: number; readonly vacatedAt?: number; readonly job?: string }
    | undefined;
  readonly series?: Series | undefined;
}

export interface BuildState {
  /** The builds that ran when the app last had instances, the most recently started first. */
  readonly running: readonly string[];
  /** Default builds that processes have reported only until they had loaded all their config classes. */
  readonly interim?: readonly string[] | undefined;
  readonly series?: Series | undefined;
}

export interface RejectionState {
  /** A digest for each instance, together with the releases that it rejects. */
  readonly rejecting: readonly string[];
  readonly series: Series;
}

/** What the next observation of an app is compared with. */
export interface Observed {
  readonly health: HealthState;
  readonly builds: BuildState;
  readonly rejections?: RejectionState | undefined;
  readonly missing?: Series | undefined;
}

/** All that a center needs to continue the journal of an app. */
export interface JournalState {
  readonly observed: Observed;
  /** The releases with which starts have failed. */
  readonly starts?: readonly FailedStarts[] | undefined;
  /** The reports and the departures up to these revisions are recorded. */
  readonly reportsAt: Revision;
  readonly departuresAt: Revision;
  /** When the app has its whole write budget again. */
  readonly refilledAt: number;
}

export const emptyState: JournalState = {
  observed: { health: { unhealthy: [] }, builds: { running: [] } },
  reportsAt: 0n,
  departuresAt: 0n,
  refilledAt: 0,
};

export function lastEvents({
  health,
  builds,
  rejections,
  missing,
}: Observed): readonly (FleetEvent | undefined)[] {
  return [health.series?.last, builds.series?.last, rejections?.series.last, missing?.last];
}

/** Names have up to 255 bytes, so the state stores these instead. */
export function digestOf(instance: string): string {
  return createHash('sha256').update(instance).digest('base64url').slice(0, 6);
}

export function encodeState(state: JournalState): string {
  const revisions = { reportsAt: String(state.reportsAt), departuresAt: String(state.departuresAt) };
  return JSON.stringify({ version: rowVersion, ...state, ...revisions });
}

export function decodeState(key: string, text: string, modRevision: Revision): JournalState {
  // A row that was copied from another store can name revisions that this one has not reached.
  const revisionOf = (stored: Revision): Revision => (BigInt(stored) < modRevision ? BigInt(stored) : 0n);
  try {
    const { version, ...state } = JSON.parse(text) as JournalState & { readonly version: unknown };
    if (version !== rowVersion) throw new Error('unknown format version');
    return { ...state, reportsAt: revisionOf(state.reportsAt), departuresAt: revisionOf(state.departuresAt) };
  } catch (cause) {
    throw new Error(`cannot read ${key}; upgrade this config center, or delete that key`, { cause });
  }
}
