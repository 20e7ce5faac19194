import { type Revision, type RevisionBatch } from '@conclave/client';
import { ConfigModelError, decodeInstance, encodeSegment, parseKey } from '@conclave/config-model';
import { appPath } from '../../fleet/instance/fleet-rows.js';
import { type Report } from '../../fleet/instance/taken-releases.js';
import { type StoredVerdict } from '../../fleet/verdict/verdict-row.js';
import { type StoreClient } from '../../platform/runtime/runtime.js';
import { isCompacted } from '../../platform/store/store-errors.js';
import { type Moment, ProcessLog } from './process-log.js';

const instanceRoot = '/conclave/instances/';
const pageSize = 500;

/** The oldest state that the store still has: that of the release, of the verdict's last write, or only the present. */
export type ReplayStart = 'release' | 'checkpoint' | 'present';

/**
 * Feeds a process log from the store's history, beginning at the release. So a center that takes over knows every
 * crash and stop that its predecessor has seen, and those in between.
 */
export class ReportReplay {
  /** Set when the watch has ended. */
  failure: { readonly error: unknown } | undefined;

  private constructor(
    readonly log: ProcessLog,
    readonly start: ReplayStart,
    private revision: Revision,
    private readonly newest: Revision,
  ) {}

  static async open(
    client: StoreClient,
    stored: StoredVerdict,
    now: () => Moment,
    signal: AbortSignal,
  ): Promise<ReportReplay> {
    const { env, onlyApp: app, releasedAt } = stored.row;
    const prefix =
      instanceRoot + (app === undefined ? `${encodeSegment(env, 'env')}/` : appPath({ env, app }));
    const present = await client.kv.range(prefix, { prefix: true, keysOnly: true });
    const newest = present.entries.reduce(
      (max, { modRevision }) => (modRevision > max ? modRevision : max),
      0n,
    );
    const from = async (start: ReplayStart, revision: Revision): Promise<ReportReplay> =>
      new ReportReplay(
        new ProcessLog(await readReports(client, prefix, revision), releasedAt),
        start,
        revision,
        newest,
      );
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

  private take({ revision, changes, complete }: RevisionBatch, now: Moment): void {
    this.revision = revision;
    // The batch then brings back those that still run.
    if (complete) for (const key of this.log.keys) this.log.delete(key, now, false);
    for (const change of changes) {
      const report = change.type === 'put' ? reportOf(change.key, change.value) : undefined;
      if (report !== undefined) this.log.put(change.key, report, now);
      else this.log.delete(change.key, now, change.type === 'delete');
    }
  }
}

async function readReports(
  { kv }: StoreClient,
  prefix: string,
  revision: Revision,
): Promise<ReadonlyMap<string, Report>> {
  const reports = new Map<string, Report>();
  for (let from = prefix; ;) {
    const { entries, more } = await kv.range(from, {
      rangeEnd: `${prefix.slice(0, -1)}0`,
      revision,
      limit: pageSize,
    });
    for (const { key, value } of entries) {
      const report = reportOf(key, value);
      if (report !== undefined) reports.set(key, report);
      from = `${key}\0`;
    }
    if (!more) return reports;
  }
}

/** A malformed report is ignored, as in every list. */
function reportOf(key: string, value: Uint8Array): Report | undefined {
  try {
    const parsed = parseKey(key);
    return parsed?.kind === 'instance'
      ? { id: parsed.id, row: decodeInstance(new TextDecoder().decode(value)) }
      : undefined;
  } catch (error) {
    if (error instanceof ConfigModelError) return undefined;
    throw error;
  }
}

function unlessCompacted(error: unknown): undefined {
  if (!isCompacted(error)) throw error;
}
