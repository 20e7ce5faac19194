import {
  type ActivityEntry,
  type ActivityRelease,
  CenterError,
  hiddenApp,
  maskedChanges,
} from '@conclave/center-api';
import { type Entry, op } from '@conclave/client';
import {
  auditKeysUntil,
  type AuditRow,
  centerPrefixes,
  ConfigModelError,
  currentKey,
  decodeAudit,
  parseRef,
} from '@conclave/config-model';
import { Injectable } from '@nestjs/common';
import { type Principal } from '../../platform/access/principal.js';
import { DeclaredSecrets } from '../../fleet/declared/declared-secrets.js';
import { canRead, couldView } from '../../platform/audit-log/audit-readers.js';
import { ReleaseDigests, type ReleaseId } from '../../pipeline/changes/release-digests.js';
import { CenterIndex } from '../index/center-index.js';
import { NewestAudit } from '../index/newest-audit.js';
import { StoreClient } from '../../platform/runtime/runtime.js';
import { type Deletions, Tombstones } from '../../platform/store/tombstones.js';
import { matchedPaths } from './matched-paths.js';

const pageDefault = 20;
const pageMax = 100;

/** Bounds the search for rare actions while the index is unavailable. */
const filteredPagesMax = 100;

export interface ActivityFilter {
  /** Only entries whose own `app` it is. */
  readonly app?: string;
  readonly actions?: readonly string[];
  /** From `since` on and before `until`, in milliseconds since the Unix epoch. */
  readonly since?: number;
  readonly until?: number;
}

interface PageRequest extends ActivityFilter {
  readonly env: string;
  readonly before: string;
  readonly limit: number;
}

interface StoredEntry {
  readonly id: string;
  readonly row: AuditRow;
}

/** Lists the actions of users, newest first, with the changes that they made. */
@Injectable()
export class ActivityService {
  constructor(
    private readonly client: StoreClient,
    private readonly digests: ReleaseDigests,
    private readonly index: CenterIndex,
    private readonly newest: NewestAudit,
    private readonly tombstones: Tombstones,
    private readonly declaredSecrets: DeclaredSecrets,
  ) {}

  /**
   * Lists by revision. While the index is unavailable, lists by recorded time, which is the order of the store's keys.
   *
   * @param before the id of the previous page's last entry.
   */
  async list(
    principal: Principal,
    env: string,
    { before = '~', limit = pageDefault }: { readonly before?: string; readonly limit?: number } = {},
  ): Promise<readonly ActivityEntry[]> {
    return this.page(principal, { env, before, limit: Math.min(limit, pageMax) });
  }

  /** The newest matching entries, in the order of {@link list}. */
  find(
    principal: Principal,
    env: string,
    filter: ActivityFilter,
    limit: number,
  ): Promise<readonly ActivityEntry[]> {
    return this.page(principal, { ...filter, env, before: '~', limit });
  }

  private async page(principal: Principal, request: PageRequest): Promise<readonly ActivityEntry[]> {
    principal.checkAnyRole();
    const indexed = await this.index.ifReady(() => this.indexed(principal, request));
    return this.shown(principal, indexed ?? (await this.scanned(principal, request)));
  }

  private async scanned(principal: Principal, request: PageRequest): Promise<readonly StoredEntry[]> {
    const { limit: wanted, since = 0, until, actions } = request;
    let end = until === undefined ? centerPrefixes.audit + request.before : auditKeysUntil(until);
    const deletions = await this.tombstones.read();
    const found: StoredEntry[] = [];
    for (let page = 0; actions === undefined || page < filteredPagesMax; page += 1) {
      const { entries, more } = await this.client.kv.range(auditKeysUntil(since), {
        rangeEnd: end,
        limit: page === 0 ? wanted : pageMax,
        sort: { by: 'key', order: 'descend' },
      });
      found.push(
        ...entries
          .flatMap(entryOf)
          .filter(({ row }) => matches(row, request) && canRead(principal, row, deletions)),
      );
      const last = entries.at(-1);
      if (!more || last === undefined || found.length >= wanted) break;
      end = last.key;
      // Waiting for an index that is opening is cheaper than scanning all entries of other teams.
      const indexed = page === 1 ? await this.indexed(principal, request) : undefined;
      if (indexed !== undefined) return indexed;
    }
    return found.slice(0, wanted);
  }

  /**
   * Reads entries by their keys, in this order. Entries that are no longer kept are left out.
   *
   * @param changed a part of a path, for the `matches` of each entry.
   */
  async read(
    principal: Principal,
    keys: readonly string[],
    changed?: string,
  ): Promise<readonly ActivityEntry[]> {
    return this.shown(principal, await this.stored(principal, keys), changed);
  }

  /** Undefined while the index is unavailable or lacks the newest entry. */
  private async indexed(
    principal: Principal,
    { limit, ...query }: PageRequest,
  ): Promise<readonly StoredEntry[] | undefined> {
    try {
      const queries = await this.index.queries();
      if (!(await this.index.has(await this.newest.revision()))) return undefined;
      return await this.stored(
        principal,
        await queries.auditKeys(principal, await this.tombstones.read(), query, limit),
      );
    } catch (error) {
      if (error instanceof CenterError) return undefined;
      throw error;
    }
  }

  private async stored(principal: Principal, keys: readonly string[]): Promise<readonly StoredEntry[]> {
    if (keys.length === 0) return [];
    const { results } = await this.client.kv
      .txn()
      .do(...keys.map((key) => op.get(key)))
      .commit();
    const entries = results.flatMap((result) => (result.kind === 'range' ? result.entries : []));
    const deletions = await this.tombstones.read();
    return entries.flatMap(entryOf).filter(({ row }) => canRead(principal, row, deletions));
  }

  private async shown(
    principal: Principal,
    entries: readonly StoredEntry[],
    changed?: string,
  ): Promise<readonly ActivityEntry[]> {
    const deletions = await this.tombstones.read();
    const scoped = entries.map((entry) => scopedEntry(principal, entry, deletions));
    const previews = await this.previews(scoped.flatMap(({ kept }) => kept));
    const shown: ActivityEntry[] = [];
    for (const [at, { entry, kept }] of scoped.entries()) {
      const { namespaces } = entry;
      const released = namespaces && { releases: kept.flatMap((each) => previews.get(each) ?? []) };
      const searched = namespaces &&
        changed !== undefined && {
          matches: await matchedPaths(
            this.digests,
            { paths: entries[at]!.row.paths, namespaces, kept },
            changed,
          ),
        };
      shown.push({ ...entry, ...released, ...searched });
    }
    return shown;
  }

  /** Leaves out the releases that are no longer kept. Each namespace's secret flags are read once per request. */
  private async previews(releases: readonly ReleaseId[]): Promise<ReadonlyMap<ReleaseId, ActivityRelease>> {
    const found = new Map<ReleaseId, ActivityRelease>();
    const previews = await this.digests.previews(releases);
    const secrets = await this.declaredSecrets.ofEach(
      releases.filter((_, at) => previews[at] !== undefined).map(({ id }) => id),
    );
    for (const [at, preview] of previews.entries()) {
      if (preview === undefined) continue;
      const { id, number } = releases[at]!;
      const changes = maskedChanges(preview.changes, secrets.get(currentKey(id))!);
      found.set(releases[at]!, {
        app: id.app,
        namespace: id.namespace,
        release: number.toString(),
        ...preview,
        changes,
      });
    }
    return found;
  }
}

function matches(row: AuditRow, { env, app, actions }: PageRequest): boolean {
  return (
    (row.env ?? env) === env &&
    (app === undefined || row.app === app) &&
    actions?.includes(row.action) !== false
  );
}

/** The part of an entry that the caller can view, and the releases whose changes it shows. */
function scopedEntry(
  principal: Principal,
  { id, row }: StoredEntry,
  deletions: Deletions,
): { readonly entry: ActivityEntry; readonly kept: readonly ReleaseId[] } {
  const { releases, drafts, editors, paths: _, isCounted: __, comment = '', ...fields } = row;
  const { env = '' } = row;
  const canView = (name: string): boolean =>
    couldView(principal, { env, ...parseRef(name) }, row.at, deletions);
  const visible = [...(releases ?? [])].filter(([name]) => canView(name));
  const edited = [...new Set(visible.flatMap(([name]) => editors?.[name] ?? []))];
  const entry = {
    id,
    comment,
    ...fields,
    ...scopedDetail(principal, row),
    ...(edited.length === 0 ? {} : { editors: edited }),
    ...(drafts === undefined ? {} : { drafts: drafts.filter(canView) }),
    ...(releases === undefined ? {} : { namespaces: visible.map(([name]) => parseRef(name)) }),
  };
  const kept = visible
    .map(([name, number]) => ({ id: { env, ...parseRef(name) }, number }))
    // A purged name reuses its release numbers.
    .filter((release) => !deletions.hides(release.id) && row.at > deletions.lastPurge(release.id));
  return { entry, kept };
}

/** An override or acknowledgement lists the apps that blocked the release, which can belong to other teams. */
function scopedDetail(
  principal: Principal,
  { action, env = '', detail }: AuditRow,
): Pick<ActivityEntry, 'detail'> {
  if (detail === undefined || !/^preflight-(overridden|acknowledged)$/.test(action)) return {};
  const apps = detail.split(', ').map((app) => (principal.may('viewer', { env, app }) ? app : hiddenApp));
  return { detail: [...new Set(apps)].join(', ') };
}

/** Skips a row that this program cannot read. */
function entryOf({ key, text }: Entry): readonly StoredEntry[] {
  try {
    return [{ id: key.slice(centerPrefixes.audit.length), row: decodeAudit(text) }];
  } catch (error) {
    if (error instanceof ConfigModelError) return [];
    throw error;
  }
}
