import { CenterError, maskedChanges, type ReleaseDetail, type ReleaseSummary } from '@conclave/center-api';
import { type Revision } from '@conclave/client';
import {
  type ChangeNotes,
  type NamespaceId,
  plainPath,
  releaseKey,
  type ReleaseRow,
} from '@conclave/config-model';
import { Injectable } from '@nestjs/common';
import { DeclaredSecrets } from '../../fleet/declared/declared-secrets.js';
import { VerdictRows } from '../../fleet/verdict/verdict-rows.js';
import { Changes } from '../../pipeline/changes/changes.js';
import { ReleaseChains } from '../../pipeline/changes/release-chains.js';
import { isUnapproved, Protections } from '../../pipeline/protection/protections.js';
import { type Principal } from '../../platform/access/principal.js';
import { readNamespace, readRelease, releasesPrefix } from '../../platform/namespace/stored-namespace.js';
import { StoreClient } from '../../platform/runtime/runtime.js';
import { authorOf, ReleaseDigests, type ReleaseHead } from '../../pipeline/changes/release-digests.js';
import { readRestores } from './restores.js';

const pageDefault = 20;
const pageMax = 100;

export interface ReleasesPage {
  /** Only releases with smaller numbers than this. */
  readonly before?: bigint;
  readonly limit?: number;
  /** Only releases that changed a path which contains this text. */
  readonly changed?: string;
}

interface ListedRelease {
  readonly release: ReleaseHead;
  /** The revision that created its row. */
  readonly from: Revision;
}

/** The earlier releases of a namespace, as far as they are kept. */
@Injectable()
export class HistoryService {
  constructor(
    private readonly client: StoreClient,
    private readonly digests: ReleaseDigests,
    private readonly chains: ReleaseChains,
    private readonly changes: Changes,
    private readonly protections: Protections,
    private readonly verdicts: VerdictRows,
    private readonly declaredSecrets: DeclaredSecrets,
  ) {}

  /** The releases, newest first. */
  async releases(
    principal: Principal,
    id: NamespaceId,
    { before, changed, limit = pageDefault }: ReleasesPage = {},
  ): Promise<readonly ReleaseSummary[]> {
    principal.check('viewer', [id]);
    const { current } = await readNamespace(this.client, id);
    const rangeEnd = releaseKey(id, before ?? 2n ** 64n - 1n);
    const listed = await this.matching(id, rangeEnd, Math.min(limit, pageMax), changed);
    const restores = await readRestores(this.client);
    const since = await this.protections.since(id.env);
    // The previous page has shown the restores after its last release.
    let until = before === undefined ? undefined : (await this.client.kv.get(rangeEnd))?.createRevision;
    const verdicts = await this.verdicts.summariesOf(
      listed.map(({ release: head }) => ({ id, head })),
      this.digests,
    );
    const previews = await this.digests.previews(
      listed.map(({ release }) => ({ id, number: release.number })),
    );
    return listed.map(({ release, from }, at) => {
      const storeRestores = restores
        .filter(({ revision }) => revision > from && (until === undefined || revision < until))
        .map(({ restore }) => restore);
      until = from;
      const summary: ReleaseSummary = {
        ...summaryOf(id, release, current?.row.release),
        ...(previews[at] && {
          changedPaths: previews[at].changes.map(({ path }) => path),
          changeCount: previews[at].changeCount,
        }),
        ...verdicts[at],
        ...(isUnapproved({ createRevision: from }, release, since) ? { isUnapproved: true } : {}),
      };
      return storeRestores.length === 0 ? summary : { ...summary, storeRestores };
    });
  }

  /** Reads until the page is full, because a shorter page means that the history has ended. */
  private async matching(
    id: NamespaceId,
    before: string,
    limit: number,
    changed: string | undefined,
  ): Promise<readonly ListedRelease[]> {
    const found: ListedRelease[] = [];
    for (let rangeEnd = before; ;) {
      const { entries, more } = await this.client.kv.range(releasesPrefix(id), {
        rangeEnd,
        limit: changed === undefined ? limit : pageMax,
        keysOnly: true,
        sort: { by: 'key', order: 'descend' },
      });
      for (const entry of entries.filter(({ lease }) => lease === 0n)) {
        if (changed !== undefined && !hasChanged(await this.digests.notes(id, entry), changed)) continue;
        const release = await this.digests.head(entry);
        if (release !== undefined) found.push({ release, from: entry.createRevision });
        if (found.length === limit) return found;
      }
      const last = entries.at(-1);
      if (!more || last === undefined) return found;
      rangeEnd = last.key;
    }
  }

  /**
   * @param against the release to compare with; default: the previous one.
   * @throws CenterError `not-found` (rejects).
   */
  async release(
    principal: Principal,
    id: NamespaceId,
    number: bigint,
    against?: bigint,
  ): Promise<ReleaseDetail> {
    principal.check('viewer', [id]);
    const [release, { current }] = await Promise.all([this.kept(id, number), readNamespace(this.client, id)]);
    const former = await (against === undefined
      ? readRelease(this.client, id, release.basedOn)
      : this.kept(id, against));
    const entry = against === undefined ? await this.client.kv.get(releaseKey(id, number)) : null;
    // The row of a large release is created before it becomes current.
    const revision =
      entry === null ? undefined : number === current?.row.release ? current.revision : entry.createRevision;
    const undo = await this.chains.undoOf(id, release.basedOn, release);
    return {
      ...summaryOf(id, release, current?.row.release),
      ...(undo !== undefined && { isUndo: true }),
      format: release.format,
      content: release.content,
      ...(await this.changesOf(id, former, release)),
      ...(revision !== undefined && { effective: await this.changes.ofRelease(principal, [id], revision) }),
    };
  }

  /** Without the previous release, every value would look added. The stored summary is exact if it has all changes. */
  private async changesOf(
    id: NamespaceId,
    former: ReleaseRow | undefined,
    release: ReleaseRow,
  ): Promise<Pick<ReleaseDetail, 'changes' | 'settings'>> {
    const { first, count } = release.diff ?? {};
    const isFormerPruned = former === undefined && release.basedOn > 0n;
    if (isFormerPruned && first !== undefined && first.length === count)
      return { changes: maskedChanges(first, await this.declaredSecrets.of(id)) };
    return this.changes.ofDocument(former, { ...release, id });
  }

  private async kept(id: NamespaceId, number: bigint): Promise<ReleaseRow> {
    const release = await readRelease(this.client, id, number);
    if (release !== undefined) return release;
    const message = `release ${number} of ${id.app}/${id.namespace} in ${id.env} does not exist, or is no longer retained`;
    throw new CenterError({ code: 'not-found', message });
  }
}

function hasChanged(notes: ChangeNotes | undefined, text: string): boolean {
  const wanted = text.toLowerCase();
  const spellings = [...(notes?.keys() ?? [])].flatMap((path) => [path, plainPath(path)]);
  return spellings.some((path) => path.toLowerCase().includes(wanted));
}

function summaryOf(id: NamespaceId, release: ReleaseHead, inForce: bigint | undefined): ReleaseSummary {
  const { number, createdAt, comment, restores, group, approval } = release;
  const numbers = [...(group ?? [])].map(([name, each]) => [name, each.toString()]);
  return {
    ...id,
    release: number.toString(),
    releasedAt: createdAt,
    releasedBy: authorOf(release),
    comment,
    isInForce: number === inForce,
    ...(approval?.by === undefined ? {} : { approvedBy: approval.by }),
    ...(restores === undefined ? {} : { restores: restores.toString() }),
    ...(release.restore && { restoredTo: release.restore.to }),
    ...(numbers.length === 0 ? {} : { group: Object.fromEntries(numbers) as Record<string, string> }),
  };
}
