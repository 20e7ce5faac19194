import { decodeJobRecord, encodeJobRecord, timeIn } from './job-record-text.js';
import { type JobRecord } from './job-record.js';
import { RowReader, rowVersion } from './row-reader.js';

/** A user's request to run a job now. The instance that deletes it runs the job, with `id` as the run's. */
export interface JobRequest {
  readonly id: string;
  readonly at: number;
  readonly by: string;
}

/** The claim of one scheduled time. */
export interface JobClaim {
  readonly by: string;
  /** Different for every claim. */
  readonly claim: string;
  /** The prefix of the job whose record has the run. Absent for `schedules.claim`. */
  readonly recordedAt?: string;
}

/** Everything about one kind of row. Its keys are below the prefix of a schedule, which app tokens cover. */
interface JobRow<T> {
  /** @param id names one of several rows of this kind. Without it, the result is their common prefix. */
  key(prefix: string, id?: string): string;
  /** Undefined for a row without a version field. */
  readonly version: number | undefined;
  encode(value: T): string;
  /** @throws ConfigModelError `invalid-row`, `newer-format`. */
  decode(text: string): T;
  /** What the purge of its app or environment does. A row that `expires` is attached to a lease. */
  readonly purge: 'deletes' | 'expires';
  /** What a snapshot restore does. A restore to a time changes only releases, and so none of these rows. */
  readonly restore: 'reverts' | 'expires';
}

const record: JobRow<JobRecord> = {
  key: (prefix) => `${prefix}record`,
  version: rowVersion,
  encode: encodeJobRecord,
  decode: decodeJobRecord,
  purge: 'deletes',
  // The next instance records the times between the snapshot and the restore as unknown.
  restore: 'reverts',
};

/** Exists while a run is in progress and its instance is alive. Its value is the name of that instance. */
const active: JobRow<string> = {
  key: (prefix, id = '') => `${prefix}active/${id}`,
  version: undefined,
  encode: (instance) => instance,
  decode: (text) => text,
  purge: 'expires',
  restore: 'expires',
};

const request: JobRow<JobRequest> = {
  key: (prefix) => `${prefix}request`,
  version: rowVersion,
  encode: (value) => JSON.stringify({ version: rowVersion, ...value }),
  decode: (text) => {
    const row = RowReader.open(text, 'the request for a run');
    return { id: row.string('id').slice(0, 64), at: timeIn(row, 'at'), by: row.string('by').slice(0, 200) };
  },
  purge: 'expires',
  restore: 'expires',
};

/** Its ID is the scheduled time in ISO 8601. Every release of the SDK honors it, whatever its value. */
const claim: JobRow<JobClaim> = {
  key: (prefix, due = '') => prefix + due,
  version: undefined,
  encode: (value) => JSON.stringify(value),
  decode: (text) => {
    const row = RowReader.open(`{"version":1,${text.slice(1)}`, 'the claim of a run');
    return { by: row.string('by'), claim: row.string('claim'), recordedAt: row.optionalString('recordedAt') };
  },
  purge: 'expires',
  restore: 'expires',
};

/** The rows of a scheduled job. */
export const jobRows = { record, active, request, claim } as const;
