import { createHash } from 'node:crypto';
import { type EffectiveChange, type TimelineRelease } from '@conclave/center-api';
import { type Actor, formatRef, type NamespaceId } from '@conclave/config-model';
import { Injectable } from '@nestjs/common';
import { type ConfigHistory, type ReleaseGroup } from '../../activity/history/config-history.js';
import { VerdictRows } from '../../fleet/verdict/verdict-rows.js';
import { ReleaseDigests } from '../../pipeline/changes/release-digests.js';
import { type PastRelease } from '../../pipeline/changes/release-chain.js';
import { authorOf, type ReleaseHead } from '../../pipeline/changes/release-digests.js';
import { isReturn, UndoneReleases } from '../../pipeline/changes/undone-releases.js';
import { DeclaredSecrets } from '../../fleet/declared/declared-secrets.js';
import { visibleLeaves } from '../../pipeline/changes/changes.js';
import { Masking } from '../../pipeline/changes/masking.js';
import { DocumentSecrets } from '../../pipeline/keys/document-secrets.js';
import { includesRef } from '../../platform/namespace/dependents.js';
import { type RoleHolder } from '../../platform/namespace/sharing.js';
import { PastDifferences } from './past-differences.js';
import { type IdRange, rowId, rowsIn } from './row-ids.js';

/** For each namespace of a row. */
const changesMax = 10;

export interface ReleaseSelection {
  readonly range: IdRange;
  readonly limit: number;
  /** Distinguishes own releases from inherited ones. */
  readonly isOwn: (id: NamespaceId) => boolean;
  readonly onlyInherited?: true;
  /** Selects the subjects whose changes a row lists. Default: all. */
  readonly shows?: (subject: NamespaceId, released: readonly NamespaceId[]) => boolean;
}

interface Reading extends ReleaseSelection {
  readonly caller: RoleHolder;
  readonly history: ConfigHistory;
  readonly masking: Masking;
}

/** Turns the releases of a history into timeline rows. */
@Injectable()
export class ReleaseRows {
  constructor(
    private readonly differences: PastDifferences,
    private readonly declared: DeclaredSecrets,
    private readonly secrets: DocumentSecrets,
    private readonly verdicts: VerdictRows,
    private readonly digests: ReleaseDigests,
  ) {}

  /** Newest first. Another app's release has a row only if it has changed a value. */
  async list(
    caller: RoleHolder,
    history: ConfigHistory,
    selection: ReleaseSelection,
  ): Promise<readonly TimelineRelease[]> {
    const reading = { ...selection, caller, history, masking: new Masking(this.declared, this.secrets) };
    const groups = history
      .groups()
      .filter(
        ({ releases }) => selection.onlyInherited !== true || !releases.some(({ id }) => selection.isOwn(id)),
      )
      .map((group) => ({ group, id: idOf(caller, group) }));
    const rows: TimelineRelease[] = [];
    const viewed = new Map<string, PastRelease>();
    for (const { group, id } of rowsIn(groups, selection.range)) {
      if (rows.length === selection.limit) break;
      const row = await this.rowOf(reading, group);
      if (row === undefined) continue;
      rows.push({ id, ...row });
      const release = group.releases.find((each) => caller.may('viewer', each.id));
      if (release !== undefined) viewed.set(id, release);
    }
    const verdicts = await this.verdicts.summariesOf([...viewed.values()], this.digests);
    const byRow = new Map([...viewed.keys()].map((id, at) => [id, verdicts[at]]));
    return rows.map((row) => ({ ...row, ...byRow.get(row.id) }));
  }

  private async rowOf(
    reading: Reading,
    group: ReleaseGroup,
  ): Promise<Omit<TimelineRelease, 'id'> | undefined> {
    const { caller, history, isOwn, shows = () => true } = reading;
    const released = group.releases.map(({ id }) => id);
    const effective: EffectiveChange[] = [];
    let changeCount = 0;
    for (const id of history.subjects.filter((subject) => shows(subject, released))) {
      const change = await this.changeOf(reading, group, id);
      if (change === undefined) continue;
      effective.push(change.shown);
      changeCount += change.count;
    }
    const viewed = group.releases.filter(({ id }) => caller.may('viewer', id));
    if (effective.length === 0 && !viewed.some(({ id }) => isOwn(id))) return undefined;
    const visible: PastRelease[] = [];
    for (const release of group.releases)
      if (viewed.includes(release) || (await history.isVisible(release))) visible.push(release);
    return {
      kind: 'release',
      at: group.after.at,
      releases: visible.map((release) => summaryOf(history, release)),
      ...(!group.releases.some(({ id }) => isOwn(id)) && { isInherited: true }),
      effective,
      changeCount,
      ...(visible[0] && { by: publicAuthorOf(visible[0].head) }),
      ...(viewed[0] && detailsOf(viewed[0].head)),
    };
  }

  private async changeOf(
    { caller, history, masking }: Reading,
    group: ReleaseGroup,
    id: NamespaceId,
  ): Promise<{ readonly shown: EffectiveChange; readonly count: number } | undefined> {
    const used = history.withBases(id, group.after);
    const own = history.releaseAt(id, group.after);
    if (typeof own !== 'object' || !group.releases.some((each) => includesRef(used, each.id)))
      return undefined;
    if (!caller.may('viewer', id) && !(await history.isVisible(own))) return undefined;
    const { leaves, inherits, hasGap } = await this.differences.of(caller, history, id, group);
    const visible = await visibleLeaves(masking, leaves);
    const isPartial = visible.isPartial || hasGap;
    if (visible.leaves.length === 0 && !isPartial) return undefined;
    const changes = await Promise.all(
      visible.leaves.slice(0, changesMax).map((leaf) => masking.leaf(id, leaf)),
    );
    const { app, namespace } = id;
    return {
      shown: { app, namespace, changes, ...(inherits && { inherits }), ...(isPartial && { isPartial }) },
      count: visible.leaves.length,
    };
  }
}

/** The number orders a namespace's releases of the same millisecond. */
function idOf(caller: RoleHolder, { releases, after }: ReleaseGroup): string {
  const { id, head } = releases[0]!;
  const order = String(caller.may('viewer', id) ? head.number : 0n).padStart(8, '0');
  const name = createHash('sha256')
    .update(`${formatRef(id)} ${head.number}`)
    .digest('hex');
  return rowId(after.at, `c${order}-${name.slice(0, 8)}`);
}

function summaryOf(
  { chains }: ConfigHistory,
  { id, head }: PastRelease,
): TimelineRelease['releases'][number] {
  const chain = chains.get(formatRef(id));
  const isCurrent = chain?.current.number === head.number;
  const isUndo = isCurrent && isReturn(head) && UndoneReleases.of(chain).undoOf(head.basedOn) !== undefined;
  return {
    app: id.app,
    namespace: id.namespace,
    release: head.number.toString(),
    isCurrent,
    ...(isUndo && { isUndo }),
    ...(head.restores !== undefined && { restores: head.restores.toString() }),
  };
}

/** Other teams learn whom to ask. A pipeline's run names its repository, so it is left out. */
function publicAuthorOf(head: ReleaseHead): Actor {
  const { kind, name, verified } = authorOf(head);
  return { kind, name, verified };
}

function detailsOf(
  head: ReleaseHead,
): Pick<TimelineRelease, 'by' | 'comment' | 'approval' | 'restoredTo' | 'emergency'> {
  const { request: id, by, requestedBy, emergency } = head.approval ?? {};
  return {
    by: authorOf(head),
    comment: head.comment,
    ...(id !== undefined && by !== undefined && { approval: { id, by, requestedBy } }),
    ...(head.restore && { restoredTo: head.restore.to }),
    ...(emergency !== undefined && { emergency }),
  };
}
