import {
  ConfigModelError,
  type JobClaim,
  type JobRecord,
  type JobRequest,
  jobRows,
  lastRestoreAt,
} from '@conclave/config-model';
import { Buffer } from 'node:buffer';
import { filter, mergeMap, type Observable } from 'rxjs';
import { type Entry, type LeaseId, type Revision } from '../../base/entry.js';
import { dateAt } from '../../base/runtime.js';
import { type Location } from '../../concurrency/claims/scopes.js';
import { type Kv } from '../../kv/kv.js';
import { compare, type Comparison, op, type Operation } from '../../kv/operations.js';
import { rangeResult } from '../../kv/txn.js';
import { type Watches } from '../../watch/watches.js';

/** The rows of a job at one revision. */
export interface StoredJob {
  /** Undefined when there is none, or this SDK cannot read it. */
  readonly record: JobRecord | undefined;
  /** False for a record in a newer format. The job then runs on claims alone. */
  readonly isWritable: boolean;
  readonly active: ReadonlySet<string>;
  readonly restoredAt: number;
  readonly clusterId: bigint;
  /** The claim of the requested time. `foreign`: its run is not in this record. */
  readonly claim: JobClaim | 'foreign' | undefined;
  readonly request: JobRequest | undefined;
  /** The conditions under which none of this has changed. */
  readonly isUnchanged: readonly Comparison[];
}

/** What to read in addition to the record: the claim of a time, or the request for a run. */
export type Subject = number | 'request' | undefined;

/** Reads, writes and watches the rows of one job. */
export class JobStore {
  constructor(
    private readonly access: { readonly kv: Kv; readonly watches: Watches },
    readonly location: Location,
  ) {}

  async load(subject: Subject): Promise<StoredJob> {
    const { prefix } = this.location;
    const keys = [jobRows.record.key(prefix), ...this.keysOf(subject)];
    const activePrefix = jobRows.active.key(prefix);
    const result = await this.access.kv
      .txn()
      .do(...keys.map((key) => op.get(key)), op.range(activePrefix, { prefix: true, keysOnly: true }))
      .commit();
    const entries = keys.map((_, at) => rangeResult(result, at).at(0));
    const [row, ...others] = entries;
    const record = decoded(jobRows.record, row?.text);
    return {
      record: typeof record === 'string' ? undefined : record,
      isWritable: record !== 'newer-format',
      active: new Set(rangeResult(result, keys.length).map(({ key }) => key.slice(activePrefix.length))),
      restoredAt: lastRestoreAt(result.revision),
      clusterId: result.clusterId,
      claim: subject === 'request' ? undefined : this.claimOf(others),
      request: subject === 'request' ? usable(decoded(jobRows.request, others[0]?.text)) : undefined,
      isUnchanged: keys.map((key, at) => compare.modRevision(key).equals(entries[at]?.modRevision ?? 0n)),
    };
  }

  /** Returns false, and changes nothing, unless all conditions hold. */
  async commit(conditions: readonly Comparison[], operations: readonly Operation[]): Promise<boolean> {
    const txn = this.access.kv.txn();
    return (
      await txn
        .if(...conditions)
        .do(...operations)
        .commit()
    ).succeeded;
  }

  /** The record of a former scope would only look overdue, and would lack the runs of this one. */
  putRecord(record: JobRecord): readonly Operation[] {
    const { prefix, former } = this.location;
    const put = op.put(jobRows.record.key(prefix), jobRows.record.encode(record));
    return former === undefined ? [put] : [put, op.delete(jobRows.record.key(former))];
  }

  putClaim(dueMs: number, claim: JobClaim, lease: LeaseId): readonly Operation[] {
    return this.keysOf(dueMs).map((key) => op.put(key, jobRows.claim.encode(claim), { lease }));
  }

  putActive(id: string, instance: string, lease: LeaseId): Operation {
    return op.put(jobRows.active.key(this.location.prefix, id), jobRows.active.encode(instance), { lease });
  }

  deleteActive(id: string): Operation {
    return op.delete(jobRows.active.key(this.location.prefix, id));
  }

  deleteRequest(): Operation {
    return op.delete(jobRows.request.key(this.location.prefix));
  }

  records$(): Observable<JobRecord> {
    return this.watch(jobRows.record).pipe(filter((record) => record !== undefined));
  }

  /** Emits undefined when the request has been claimed, or has expired. */
  requests$(): Observable<JobRequest | undefined> {
    return this.watch(jobRows.request);
  }

  /** Emits undefined for a row that is deleted or unreadable. */
  private watch<T extends object>(row: Row<T> & { key(prefix: string): string }): Observable<T | undefined> {
    const batches$ = this.access.watches.events(row.key(this.location.prefix), { initial: true });
    return batches$.pipe(
      mergeMap(({ changes }) =>
        changes.map((change) =>
          change.type === 'put' ? usable(decoded(row, Buffer.from(change.value).toString())) : undefined,
        ),
      ),
    );
  }

  private keysOf(subject: Subject): readonly string[] {
    const { prefix, former } = this.location;
    if (subject === undefined) return [];
    if (subject === 'request') return [jobRows.request.key(prefix)];
    const prefixes = former === undefined ? [prefix] : [prefix, former];
    return prefixes.map((each) => jobRows.claim.key(each, dateAt(subject).toISOString()));
  }

  private claimOf(entries: readonly (Entry | undefined)[]): StoredJob['claim'] {
    const entry = entries.find((each) => each !== undefined);
    const claim = usable(decoded(jobRows.claim, entry?.text));
    return entry && (claim?.recordedAt === this.location.prefix ? claim : 'foreign');
  }
}

export function isCurrent(rows: ReadonlyMap<string, Revision>): readonly Comparison[] {
  return [...rows].map(([key, revision]) => compare.modRevision(key).equals(revision));
}

interface Row<T> {
  decode(text: string): T;
}

/** The value, or the code of the error. */
function decoded<T extends object>(row: Row<T>, text: string | undefined): T | string | undefined {
  try {
    return text === undefined ? undefined : row.decode(text);
  } catch (error) {
    if (error instanceof ConfigModelError) return error.code;
    throw error;
  }
}

function usable<T extends object>(value: T | string | undefined): T | undefined {
  return typeof value === 'string' ? undefined : value;
}
