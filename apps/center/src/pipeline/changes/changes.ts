import {
  type EffectiveChange,
  type Reach,
  type ReleasedDocument,
  type ReleaseOutcome,
} from '@conclave/center-api';
import { type Revision } from '@conclave/client';
import {
  type ChangeNotes,
  formatRef,
  type NamespaceId,
  type NamespaceRef,
  sealedTextsIn,
} from '@conclave/config-model';
import { Injectable } from '@nestjs/common';
import { DeclaredSecrets } from '../../fleet/declared/declared-secrets.js';
import { Instances } from '../../fleet/instance/instances.js';
import { Principal } from '../../platform/access/principal.js';
import { dependentsOf, distinctRefs, includesRef } from '../../platform/namespace/dependents.js';
import { settingChanges } from '../../platform/namespace/inheritance.js';
import { canViewReleased, type RoleHolder } from '../../platform/namespace/sharing.js';
import { StoreClient } from '../../platform/runtime/runtime.js';
import { LiveRows, ofKind } from '../../platform/store/live-rows.js';
import { PublicNamespaces } from '../../platform/store/public-namespaces.js';
import { Tombstones } from '../../platform/store/tombstones.js';
import { DocumentSecrets } from '../keys/document-secrets.js';
import {
  certainLeaves,
  EffectiveDifferences,
  type EffectiveLeaf,
  type Layers,
  type Version,
} from './effective-values.js';
import { Masking } from './masking.js';
import { ReleaseChains } from './release-chains.js';
import { ReleasedLayers, withPublicPast } from './released-layers.js';

/** A widely shared namespace must not make a release slow, or its response huge. */
const dependentsMax = 200;
const leavesMax = 10_000;

type Proposed = Version & { readonly id: NamespaceId; readonly changes?: ChangeNotes };

/** A change of an environment, and the namespaces that it can affect. */
interface Transition {
  /** The changed namespaces, followed by their dependents. */
  readonly ids: readonly NamespaceId[];
  readonly changedCount: number;
  readonly before: Layers;
  readonly after: Layers;
}

/** What a release's own request has read. Reading it again would wait behind the delivery to all instances. */
export interface KnownRelease {
  readonly before: readonly Proposed[];
  readonly after: readonly Proposed[];
  readonly masking: Masking;
}

/** What releases change. Previews, approvals, rollouts, the history and webhooks all get it from here. */
@Injectable()
export class Changes {
  constructor(
    private readonly client: StoreClient,
    private readonly rows: LiveRows,
    private readonly publics: PublicNamespaces,
    private readonly tombstones: Tombstones,
    private readonly declared: DeclaredSecrets,
    private readonly secrets: DocumentSecrets,
    private readonly chains: ReleaseChains,
    private readonly instances: Instances,
  ) {}

  newMasking(): Masking {
    return new Masking(this.declared, this.secrets);
  }

  /** The changes of one document and its settings. The caller must be a viewer of it. */
  async ofDocument(
    before: Version | undefined,
    after: Proposed,
    masking: Masking = this.newMasking(),
  ): Promise<Pick<ReleasedDocument, 'changes' | 'settings'>> {
    return {
      changes: await masking.document(after.id, before, after, after.changes),
      ...settingChanges(before, after),
    };
  }

  /** The effective change of releasing these documents now. */
  async ofProposal(
    caller: RoleHolder,
    env: string,
    documents: readonly Proposed[],
  ): Promise<readonly EffectiveChange[]> {
    const layers = new ReleasedLayers(this.client, env, caller, await this.publics.read());
    const own = documents.map(({ id }) => id);
    const ids = await this.listed(caller, [...own, ...(await this.dependents(own))]);
    return this.shown(caller, {
      ids,
      changedCount: own.length,
      before: layers.at(),
      after: layers.with(documents),
    });
  }

  /** {@link ofProposal}, with the reach of a shared change. The caller must be a viewer of the documents. */
  async preview(
    caller: RoleHolder,
    env: string,
    documents: readonly Proposed[],
  ): Promise<Pick<ReleaseOutcome, 'effective' | 'reach'>> {
    const effective = await this.ofProposal(caller, env, documents);
    const reach = await this.reach(
      caller,
      env,
      documents.map(({ id }) => id),
      effective,
    );
    return { effective, ...(reach && { reach }) };
  }

  /** Undefined for a change that no other namespace or app gets. */
  private async reach(
    caller: RoleHolder,
    env: string,
    changed: readonly NamespaceId[],
    effective: readonly EffectiveChange[],
  ): Promise<Reach | undefined> {
    const deletions = await this.tombstones.read();
    const links = await Promise.all(
      changed.map(async (id) => (await this.dependents([id])).filter((each) => !deletions.hides(each))),
    );
    const dependents = links.flat().filter((id) => !includesRef(changed, id));
    const readers = (await this.instances.readers(env, changed)).map(({ id }) => id.app);
    const owners = new Set(changed.map(({ app }) => app));
    if (dependents.length === 0 && readers.every((app) => owners.has(app))) return undefined;
    // The app of a base counts only if it uses that base itself.
    const users = [...links.flat(), ...changed.filter((_, at) => links[at]?.length === 0)];
    const apps = new Set([...users.map(({ app }) => app), ...readers]);
    const visible = await this.listed(caller, dependents);
    const known = new Set([...owners, ...visible.map(({ app }) => app)]);
    const affected = new Set(effective.map(formatRef));
    return {
      apps: apps.size,
      hiddenApps: [...apps].filter((app) => !known.has(app) && !caller.may('viewer', { env, app })).length,
      instances: readers.length,
      unchanged: visible
        .filter((id) => !affected.has(formatRef(id)))
        .map(({ app, namespace }) => ({ app, namespace })),
    };
  }

  /** The effective change of the release at this revision, for these of its namespaces and their dependents. */
  async ofRelease(
    caller: RoleHolder,
    ids: readonly NamespaceId[],
    revision: Revision,
    known?: KnownRelease,
  ): Promise<readonly EffectiveChange[]> {
    return this.shown(caller, await this.past(caller, ids, revision, known), known?.masking);
  }

  /** The other namespaces whose values the release at this revision has changed. It does not authorize. */
  async affectedBy(released: readonly NamespaceId[], revision: Revision): Promise<readonly NamespaceRef[]> {
    const { ids, before, after } = await this.past(Principal.anybody, released, revision);
    const masking = this.newMasking();
    const differences = new EffectiveDifferences();
    const affected: NamespaceRef[] = [];
    for (const { app, namespace } of ids.filter((id) => !includesRef(released, id))) {
      const { leaves } = await differences.of({ app, namespace }, before, after);
      if ((await Promise.all(leaves.map((leaf) => masking.isChange(leaf)))).includes(true))
        affected.push({ app, namespace });
    }
    return affected;
  }

  private async past(
    caller: RoleHolder,
    released: readonly NamespaceId[],
    revision: Revision,
    known?: KnownRelease,
  ): Promise<Transition> {
    const env = released[0]?.env ?? '';
    const publics = await this.publics.read();
    const layers = new ReleasedLayers(this.client, env, caller, publics);
    const after = layers.with(known?.after ?? [], layers.atRevision(this.chains, revision));
    // A namespace that was released since then may have had the link, although it has none now.
    const mayHaveLinked = ({ app }: NamespaceId): boolean =>
      released.some((id) => id.app === app || publics.has(formatRef(id)));
    const later = [...(await this.rows.view('config')).entries.values()].flatMap(
      ({ value: { key }, modRevision }) =>
        key.kind === 'current' && key.id.env === env && modRevision > revision && mayHaveLinked(key.id)
          ? key.id
          : [],
    );
    const dependents = await this.listed(caller, await this.dependents(released));
    const candidates = [...dependents, ...(await this.listed(caller, later)).slice(0, dependentsMax)];
    const bases = await Promise.all(candidates.map(async (id) => (await after(id))?.extends));
    const linked = candidates.filter((_, at) => released.some((id) => includesRef(bases[at], id)));
    return {
      ids: distinctRefs([...released, ...linked]),
      changedCount: released.length,
      before: layers.with(known?.before ?? [], layers.atRevision(this.chains, revision - 1n)),
      after,
    };
  }

  private async dependents(ids: readonly NamespaceId[]): Promise<readonly NamespaceId[]> {
    const current = ofKind(await this.rows.read('config'), 'current');
    const found = ids.flatMap((id) => dependentsOf(current, id).map((dependent) => dependent.id));
    return found.sort((a, b) => (formatRef(a) < formatRef(b) ? -1 : 1));
  }

  private async listed(caller: RoleHolder, ids: readonly NamespaceId[]): Promise<readonly NamespaceId[]> {
    const [deletions, publics] = await Promise.all([this.tombstones.read(), this.publics.read()]);
    return distinctRefs(ids).filter(
      (id) => !deletions.hides(id) && canViewReleased(caller, id, publics.has(formatRef(id))),
    );
  }

  private async shown(
    caller: RoleHolder,
    { ids, changedCount, before, after }: Transition,
    masking: Masking = this.newMasking(),
  ): Promise<readonly EffectiveChange[]> {
    const shown: EffectiveChange[] = [];
    const differences = new EffectiveDifferences();
    let room = leavesMax;
    for (const [at, id] of ids.entries()) {
      const { app, namespace } = id;
      if (at >= changedCount + dependentsMax) {
        shown.push({ app, namespace, changes: [], inherits: true, isPartial: true });
        continue;
      }
      if ((await after(id))?.isVisible !== true) continue;
      const { leaves, inherits, hasGap } = caller.may('viewer', id)
        ? await differences.of(id, withPublicPast(before), withPublicPast(after))
        : await differences.of(id, before, after);
      const visible = await visibleLeaves(masking, certainLeaves(leaves, hasGap));
      const changes = await Promise.all(visible.leaves.slice(0, room).map((leaf) => masking.leaf(id, leaf)));
      const isPartial = visible.isPartial || visible.leaves.length > room || hasGap;
      room -= changes.length;
      if (changes.length > 0 || isPartial)
        shown.push({
          app,
          namespace,
          changes,
          ...(inherits && { inherits }),
          ...(isPartial && { isPartial }),
        });
    }
    return shown;
  }
}

/** The real changes that the caller can view. `isPartial`: a side of some change is hidden. */
export async function visibleLeaves(
  masking: Masking,
  all: readonly EffectiveLeaf[],
): Promise<{ readonly leaves: readonly EffectiveLeaf[]; readonly isPartial: boolean }> {
  const leaves: EffectiveLeaf[] = [];
  let isPartial = false;
  for (const leaf of all) {
    if (!(await masking.isChange(leaf))) continue;
    const sides = [leaf.from, leaf.to].flatMap((origin) => origin?.layer.isVisible ?? []);
    isPartial ||= sides.includes(false);
    if (sides.includes(true) && !looksRemoved(leaf)) leaves.push(leaf);
  }
  return { leaves, isPartial };
}

/** Clients show a change without a new value as a removal. An encrypted value has a kind of change instead. */
function looksRemoved({ before, after, to }: EffectiveLeaf): boolean {
  return to?.layer.isVisible === false && [before, after].every((value) => sealedTextsIn(value).length === 0);
}
