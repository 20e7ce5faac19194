import { type Entry, op, type Revision } from '@conclave/client';
import {
  type AppId,
  ConfigModelError,
  type JobRecord,
  type JobRequest,
  jobRows,
  lastRestoreAt,
  type Scope,
  scopedNamePrefix,
  withEndedRuns,
} from '@conclave/config-model';
import { Injectable } from '@nestjs/common';
import { LRUCache } from 'lru-cache';
import { StoreClient } from '../../platform/runtime/runtime.js';
import { tolerate } from '../../platform/store/store-errors.js';
import { ConfiguredPrefixes } from '../coordination/configured-prefixes.js';
import { type StoredName } from '../coordination/stored-names.js';
import { badOutcome } from './job-problems.js';

export const scheduleFolders = ['schedules'] as const;

/** Each job takes three of a transaction's 128 operations. */
const jobsPerRead = 40;
/** The SDK's records are far smaller. A larger one is not parsed. */
const recordBytesMax = 256 * 1024;
const cacheBytesMax = 16 * 1024 * 1024;

export interface StoredJob extends Omit<StoredName, 'entries'> {
  /** Of the record. */
  readonly revision: Revision;
  /** With its lost runs ended. Undefined when it is malformed or has a newer format. */
  readonly record: JobRecord | undefined;
  readonly request?: JobRequest | undefined;
}

/** The key of a schedule's record. `schedules.claim` writes only claims. */
export function recordKeyIn({ prefix, entries }: StoredName): Entry | undefined {
  const wanted = jobRows.record.key(prefix);
  return entries.find(({ key }) => key === wanted);
}

/** Reads the records of scanned schedules. It is unscoped, and decodes each revision of a record once. */
@Injectable()
export class JobReader {
  private readonly decoded = new LRUCache<string, Pick<StoredJob, 'revision' | 'record'>>({
    maxSize: cacheBytesMax,
  });

  constructor(
    private readonly client: StoreClient,
    private readonly prefixes: ConfiguredPrefixes,
  ) {}

  /** True if the last run of an app's job was no success. Reports name no scope, so the narrowest one with a record counts. */
  async isFailing({ env, app }: AppId, name: string): Promise<boolean> {
    const scopes: readonly Scope[] = [
      { kind: 'app', env, app },
      { kind: 'env', env },
      ...['', ...(await this.prefixes.read())].map((keyPrefix) => ({ kind: 'global', keyPrefix }) as const),
    ];
    for (const scope of scopes) {
      const prefix = scopedNamePrefix({ scope, folder: 'schedules', name });
      // The user of a standalone center may have permission for /conclave/ only.
      const row = await this.client.kv.get(jobRows.record.key(prefix)).catch(tolerate('PermissionDenied'));
      const record = row && this.decode(prefix, row);
      if (record) return badOutcome(record) !== undefined;
    }
    return false;
  }

  /** In key order. Schedules without a record are left out. */
  async read(names: readonly StoredName[]): Promise<readonly StoredJob[]> {
    const jobs: StoredJob[] = [];
    const changed: StoredName[] = [];
    for (const name of names.filter(recordKeyIn)) {
      const job = this.unchanged(name);
      if (job === undefined) changed.push(name);
      else jobs.push(job);
    }
    for (let at = 0; at < changed.length; at += jobsPerRead)
      jobs.push(...(await this.load(changed.slice(at, at + jobsPerRead))));
    return jobs.sort((a, b) => (a.prefix < b.prefix ? -1 : 1));
  }

  /** The job, if the scanned keys show that the cached record is all there is to know. */
  private unchanged(name: StoredName): StoredJob | undefined {
    const { entries, ...place } = name;
    const known = this.decoded.get(place.prefix);
    if (known === undefined || known.revision !== recordKeyIn(name)?.modRevision) return undefined;
    const has = (wanted: string): boolean => entries.some(({ key }) => key === wanted);
    const hasEndedRun = known.record?.entries.some(
      ({ state, id }) => state === 'running' && !has(jobRows.active.key(place.prefix, id)),
    );
    return hasEndedRun === true || has(jobRows.request.key(place.prefix))
      ? undefined
      : { ...place, ...known };
  }

  /** One transaction, because a run that ends between two reads would look lost. */
  private async load(names: readonly StoredName[]): Promise<readonly StoredJob[]> {
    const { results, revision } = await this.client.kv
      .txn()
      .do(
        ...names.flatMap(({ prefix }) => [
          op.get(jobRows.record.key(prefix)),
          op.get(jobRows.request.key(prefix)),
          op.range(jobRows.active.key(prefix), { prefix: true, keysOnly: true, limit: 1_000 }),
        ]),
      )
      .commit();
    const found = results.map((result) => (result.kind === 'range' ? result.entries : []));
    return names.flatMap(({ entries: _, ...place }, at) => {
      const [[row] = [], [request] = [], active = []] = found.slice(3 * at, 3 * at + 3);
      if (row === undefined) return [];
      const record = this.decode(place.prefix, row);
      const ids = new Set(active.map(({ key }) => key.slice(jobRows.active.key(place.prefix).length)));
      return {
        ...place,
        revision: row.modRevision,
        record: record && withEndedRuns(record, ids, lastRestoreAt(revision)),
        request: request && readable(jobRows.request, request),
      };
    });
  }

  private decode(prefix: string, row: Entry): JobRecord | undefined {
    const known = this.decoded.get(prefix);
    if (known?.revision === row.modRevision) return known.record;
    const record = readable(jobRows.record, row);
    const size = prefix.length + (record === undefined ? 0 : row.value.length);
    this.decoded.set(prefix, { revision: row.modRevision, record }, { size });
    return record;
  }
}

function readable<T>(row: { decode(text: string): T }, entry: Entry): T | undefined {
  try {
    return entry.value.length > recordBytesMax ? undefined : row.decode(entry.text);
  } catch (error) {
    if (error instanceof ConfigModelError) return undefined;
    throw error;
  }
}
