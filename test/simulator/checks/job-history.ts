import { type JobEntry, jobRows } from '@conclave/config-model';
import { type CalendarSchedule, timesBetween } from '../jobs/calendar.js';
import { type History, type Version } from '../model/history.js';
import { Violation } from '../world/violation.js';

/** What one version of a record states about one time. */
export interface Statement {
  readonly time: number;
  readonly entry: JobEntry;
  readonly revision: number;
}

/** The rows of one job in the committed history. Of the product's code it uses only the row format. */
export class JobHistory {
  constructor(
    private readonly history: History,
    private readonly prefix: string,
    private readonly schedule: CalendarSchedule,
    private readonly revision: number,
  ) {}

  /** When the record began. Undefined when there is none. */
  get since(): number | undefined {
    const first = this.versionsOf('record').at(0);
    return first && jobRows.record.decode(first.value).since;
  }

  /** The times of the requests that were stored and not replaced by another one. */
  get requests(): number[] {
    return this.versionsOf('request')
      .filter(({ deleted }, at, all) => !deleted && all[at + 1]?.deleted !== false)
      .map(({ value }) => jobRows.request.decode(value).at);
  }

  /** Readers show a run as running only while this row exists, and as lost afterwards. */
  isActive({ id }: JobEntry): boolean {
    return this.history.at(`${this.prefix}active/${id}`, this.revision) !== undefined;
  }

  /** All statements, oldest first. @throws Violation for a version that is not exact. */
  *statements(): Generator<Statement> {
    for (const { value, mod: revision } of this.versionsOf('record')) {
      const seen = new Set<number>();
      for (const entry of jobRows.record.decode(value).entries) {
        for (const time of this.timesOf(entry, revision)) {
          if (seen.has(time))
            throw this.inexact(revision, `has two entries for ${new Date(time).toISOString()}`);
          seen.add(time);
          yield { time, entry, revision };
        }
      }
    }
  }

  private timesOf(entry: JobEntry, revision: number): readonly number[] {
    const { at, until = at, count, trigger } = entry;
    if (trigger === 'request') return [at];
    const times = timesBetween(this.schedule, at, until);
    // Only a gap of more than 100 times may lack its count.
    const isCounted = count === undefined ? at === until || times.length > 100 : count === times.length;
    if (times[0] === at && times.at(-1) === until && isCounted) return times;
    throw this.inexact(revision, `has ${JSON.stringify(entry)} for ${times.length} scheduled times`);
  }

  private inexact(revision: number, problem: string): Violation {
    return new Violation('J2', `${this.prefix}record at revision ${revision} ${problem}`);
  }

  private versionsOf(row: string): Version[] {
    const key = this.prefix + row;
    return this.history.between({ from: key, to: `${key}\0` }, 0, this.revision);
  }
}
