import { type TransportFactory } from '@conclave/client';
import { type JobEntry, jobRows } from '@conclave/config-model';
import { jobsProfile } from '../jobs/job-profile.js';
import { changeTransactions, withPuts } from '../jobs/job-transports.js';
import { type PlantedBug } from './planted-bug.js';

const world = { members: 3, profile: jobsProfile };

/** Changes the entries of each record that an instance writes. */
function changeEntries(change: (entry: JobEntry) => JobEntry | []): PlantedBug['transports'] & {} {
  return (transports: TransportFactory) =>
    changeTransactions(transports, (txn) =>
      withPuts(txn, (put) => {
        if (!put.key.toString().endsWith('/record')) return put;
        const record = jobRows.record.decode(put.value.toString());
        const entries = record.entries.flatMap(change);
        return { ...put, value: Buffer.from(jobRows.record.encode({ ...record, entries })) };
      }),
    );
}

/** One bug for each rule of scheduled jobs. */
export const jobBugs: readonly PlantedBug[] = [
  {
    ...world,
    name: 'job-claim-without-comparison',
    story: 'an instance claims a time that it has read as free, without comparing the revisions',
    violates: 'J1',
    quickFrom: 2,
    transports: (transports) => changeTransactions(transports, (txn) => ({ ...txn, compare: [] })),
  },
  {
    ...world,
    name: 'job-miss-not-recorded',
    story: 'the record passes over the times that no instance ran',
    violates: 'J2',
    quickFrom: 2,
    transports: changeEntries((entry) => (entry.state === 'missed' ? [] : entry)),
  },
  {
    ...world,
    name: 'job-failure-as-success',
    story: 'a run whose function rejects is recorded as succeeded',
    violates: 'J3',
    quickFrom: 3,
    transports: changeEntries((entry) =>
      entry.state === 'failed' ? { ...entry, state: 'succeeded' } : entry,
    ),
  },
  {
    ...world,
    name: 'job-run-without-lease',
    story: 'the row that shows a run as alive has no lease, so it outlives its instance',
    violates: 'J4',
    quickFrom: 7,
    transports: (transports) =>
      changeTransactions(transports, (txn) =>
        withPuts(txn, (put) => (put.key.includes('/active/') ? { ...put, lease: 0n } : put)),
      ),
  },
  {
    ...world,
    name: 'job-stops-claiming',
    story: 'an instance stops claiming times, and only records them as missed',
    violates: 'J5',
    quickFrom: 3,
    transports: (transports, clock) => {
      const stopsAt = clock.monotonic() + 20_000;
      return changeTransactions(transports, (txn) => {
        const isClaim = txn.success.some(
          ({ request }) => request?.$case === 'request_put' && request.value.key.toString().endsWith('Z'),
        );
        if (isClaim && clock.monotonic() > stopsAt) throw new Error('no claim');
        return txn;
      });
    },
  },
  {
    ...world,
    name: 'job-never-late',
    story: 'an instance does not claim a time after an outage or a restart',
    violates: 'J7',
    transports: (transports, clock) =>
      changeTransactions(transports, (txn) =>
        withPuts(txn, (put) => {
          const time = Date.parse(put.key.toString().split('/late-job/')[1] ?? '');
          if (clock.wall() > time + 3_000) throw new Error('no claim');
          return put;
        }),
      ),
  },
];
