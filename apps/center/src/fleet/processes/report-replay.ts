import { type Revision, type RevisionBatch } from '@conclave/client';
import { ConfigModelError, encodeSegment, parseKey } from '@conclave/config-model';
import { type StoreClient } from '../../platform/runtime/runtime.js';
import { decodeReport } from '../../platform/store/instance-reports.js';
import { instanceRoot } from '../../platform/store/live-rows.js';
import { isCompacted } from '../../platform/store/store-errors.js';
import { appPath } from '../instance/fleet-rows.js';
import { type Report } from '../instance/taken-releases.js';
import { type StoredVerdict } from '../verdict/verdict-row.js';
import { type Identity } from './identity.js';
import { type Process } from './lifecycle.js';
import { type Moment, ProcessLog } from './process-log.js';

const pageSize = 500;

/** The oldest state that the store still has: that of the release, of the verdict's last write, or only the present. */
export type ReplayStart = 'release' | 'checkpoint' | 'present';

export interface ReplayedProcess extends Process {
  /** Its report at the start of the replay; absent if it came later. */
  readonly first?: Report | undefined;
}

/**
 * Feeds a process log from the store's history, beginning at the release. So a center that takes over knows every
 * crash and stop that its predecessor has seen, and those in between.
 */
export class ReportReplay {
  /** Set when the watch has ended. */
  failure: { readonly error: unknown } | undefined;
  private readonly firsts: ReadonlyMap<Identity, Report>;

  private constructor(
    private readonly log: ProcessLog,
    readonly start: ReplayStart,
    private revision: Revision,
    private readonly newest: Revision,
  ) {
    this.firsts = new Map(log.all.map(({ identity, last }) => [identity, last]));
  }

  static async open(
    client: StoreClient,
    stored: StoredVerdict,
    now: () => Moment,
    signal: AbortSignal,
  ): Promise<ReportReplay> {
    const { env, onlyApp: app } = stored.row;
    const prefix =
      instanceRoot + (app === undefined ? `${encodeSegment(env, 'env')}/` : appPath({ env, app }));
    const present = await client.kv.range(prefix, { prefix: true, keysOnly: true });
    const newest = present.entries.reduce(
      (max, { modRevision }) => (modRevision > max ? modRevision : max),
      0n,
    );
    const from = async (start: ReplayStart, revision: Revision): Promise<ReportReplay> => {
      const log = new ProcessLog();
      for await (const page of client.kv.pages(prefix, { prefix: true, revision, pageSize }))
        for (const { key, value } of page) {
          const report = reportOf(key, value);
          if (report !== undefined) log.put(key, report, now(), 'adopted');
        }
      return new ReportReplay(log, start, revision, newest);
    };
    const replay =
      (await from('release', stored.createRevision).catch(unlessCompacted)) ??
      (await from('checkpoint', stored.modRevision).catch(unlessCompacted)) ??
      (await from('present', present.revision));
    client.watch
      .events(prefix, { prefix: true, fromRevision: replay.revision + 1n, trackKeys: false, signal })
      .subscribe({
        next: (batch) => replay.take(batch, now()),
        error: (error: unknown) => (replay.failure = { error }),
      });
    return replay;
  }

  get hasCaughtUp(): boolean {
    return this.revision >= this.newest;
  }

  /** A process that has only announced its stop since the release never ran it. */
  get processes(): readonly ReplayedProcess[] {
    return this.log.all
      .filter(({ isAdopted, active }) => isAdopted || active.row.stopping !== true)
      .map((process) => ({ ...process, first: this.firsts.get(process.identity) }));
  }

  private take({ revision, changes, complete }: RevisionBatch, now: Moment): void {
    this.revision = revision;
    // The batch then brings back those that still run.
    if (complete) for (const key of this.log.keys) this.log.delete(key, now, 'unseen');
    for (const change of changes) {
      const report = change.type === 'put' ? reportOf(change.key, change.value) : undefined;
      if (report !== undefined) this.log.put(change.key, report, now, 'reported');
      else this.log.delete(change.key, now, change.type === 'delete' ? 'deleted' : 'unseen');
    }
  }
}

/** A malformed report is ignored, as in every list. */
export function reportOf(key: string, value: Uint8Array): Report | undefined {
  try {
    const parsed = parseKey(key);
    return parsed?.kind === 'instance'
      ? { id: parsed.id, row: decodeReport(new TextDecoder().decode(value)) }
      : undefined;
  } catch (error) {
    if (error instanceof ConfigModelError) return undefined;
    throw error;
  }
}

export function unlessCompacted(error: unknown): undefined {
  if (!isCompacted(error)) throw error;
}
