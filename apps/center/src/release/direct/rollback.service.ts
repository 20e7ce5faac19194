import {
  CenterError,
  type CreateRollback,
  type Redo,
  type ReleaseOutcome,
  type RollbackSecrets,
} from '@conclave/center-api';
import {
  formatRef,
  type NamespaceId,
  type NamespaceRef,
  parseRef,
  refText,
  type ReleaseRow,
} from '@conclave/config-model';
import { Injectable } from '@nestjs/common';
import { Changes } from '../../pipeline/changes/changes.js';
import { ReleaseChains } from '../../pipeline/changes/release-chains.js';
import { type ReleaseHead } from '../../pipeline/changes/release-digests.js';
import { type Principal } from '../../platform/access/principal.js';
import { DocumentSecrets } from '../../pipeline/keys/document-secrets.js';
import { isDeletedError } from '../../platform/namespace/deleted.js';
import {
  type InForceDocument,
  readNamespace,
  readRelease,
  type StoredNamespace,
} from '../../platform/namespace/stored-namespace.js';
import { requestPreflight } from '../../pipeline/publishing/preflight-request.js';
import { ReleasePipeline } from '../../pipeline/publishing/release-pipeline.js';
import {
  type CommitPart,
  type DocumentToRelease,
  type Released,
} from '../../pipeline/publishing/release-request.js';
import { StoreClient } from '../../platform/runtime/runtime.js';
import { outcomeOf } from './outcome.js';
import { ReleasePolicies } from './release-policies.js';
import { ReleasedDocuments } from './released-documents.js';
import { SecretChoices } from './secret-choices.js';

interface Restored {
  readonly stored: StoredNamespace;
  readonly document: DocumentToRelease;
}

type MovedOn = NonNullable<ReleaseOutcome['movedOn']>[number];

interface RollbackPlan {
  readonly restored: readonly Restored[];
  readonly movedOn: readonly MovedOn[];
  readonly skipped: readonly NamespaceRef[];
  readonly redo?: Redo;
}

/** Restores earlier releases. Each rollback is a new release with the old content. Drafts are not changed. */
@Injectable()
export class RollbackService {
  private readonly choices: SecretChoices;

  constructor(
    private readonly client: StoreClient,
    private readonly pipeline: ReleasePipeline,
    private readonly described: ReleasedDocuments,
    private readonly policies: ReleasePolicies,
    private readonly chains: ReleaseChains,
    changes: Changes,
    private readonly secrets: DocumentSecrets,
  ) {
    this.choices = new SecretChoices(client, changes);
  }

  /**
   * @param conclusion for an automatic rollback: the verdict's part of the transaction.
   * @throws CenterError (rejects): `not-found` for a release that is no longer kept, `conflict` when another
   * one is current, and with the reason `redo` or `secrets-differ`.
   */
  async rollback(
    principal: Principal,
    create: CreateRollback,
    conclusion?: (numbers: Released['numbers'], left: Omit<RollbackPlan, 'restored'>) => CommitPart,
  ): Promise<ReleaseOutcome> {
    const { env, app, namespace, to, comment = '' } = create;
    const id = { env, app, namespace };
    this.pipeline.authorize(principal, env, [id]);
    if (create.secrets !== undefined && to === undefined) {
      const message = 'secrets needs to, because an undo always restores them; nothing was changed';
      throw new CenterError({ code: 'invalid', field: 'secrets', message });
    }
    const stored = await readNamespace(this.client, id);
    const inForce = inForceOf(stored, create.seenRelease);
    const { restored, movedOn, skipped, redo } =
      to === undefined
        ? await this.undo(principal, id, inForce, create.skipFirstReleases === true)
        : await this.returnTo(stored, BigInt(to), create.secrets);
    const { documents: shown, instances, effective } = await this.described.describe(env, restored);
    const untouched = {
      ...(movedOn.length === 0 ? {} : { movedOn }),
      ...(skipped.length === 0 ? {} : { skipped }),
      ...(redo && { redo }),
    };
    const documents = restored.map(({ document }) => document);
    const { request: preflight, response: checked } = requestPreflight(create);
    const isPrevious = to === undefined || BigInt(to) === inForce.release?.basedOn;
    // Earlier values with the current secrets are a state that has never existed.
    const isUndo = isPrevious && redo === undefined && documents.every(({ secrets }) => secrets !== 'keep');
    const isFirstUndo = isUndo && (await this.isComplete(id, inForce.release!, documents));
    const proposal = {
      kind: 'rollback',
      caller: principal,
      env,
      documents,
      preflight,
      isUndo,
      isFirstUndo,
      policy: create.policy,
    } as const;
    const { also, response } = await this.policies.plan(proposal, restored);
    if (create.dryRun === true || documents.length === 0) {
      if (documents.length > 0) await this.pipeline.validate(proposal);
      return {
        env,
        documents: shown,
        ...(await effective(principal)),
        ...untouched,
        ...checked,
      };
    }
    const released = await this.pipeline.release(proposal, {
      comment,
      instances,
      also: conclusion ? (numbers) => conclusion(numbers, { movedOn, skipped }) : also,
    });
    return {
      ...outcomeOf(env, shown, released),
      ...(await effective(principal, released)),
      ...untouched,
      ...checked,
      ...response(),
    };
  }

  /** Undoing only a part of a release creates a state that no second user has accepted. */
  private async isComplete(
    id: NamespaceId,
    release: ReleaseRow,
    documents: readonly DocumentToRelease[],
  ): Promise<boolean> {
    for (const [name, number] of release.group ?? []) {
      if (documents.some((document) => formatRef(document.id) === name)) continue;
      const { current } = (await this.member({ env: id.env, ...parseRef(name) })) ?? {};
      if (current?.row.release === number && (current.release?.basedOn ?? 0n) > 0n) return false;
    }
    return true;
  }

  /** Undefined unless a release was undone. */
  private async undoOf({ id, current }: StoredNamespace, number: bigint): Promise<ReleaseHead | undefined> {
    return current?.release && this.chains.undoOf(id, number, current.release);
  }

  /** A user or pipeline that reacts to a failure may not know that another user, or the center, has been faster. */
  private async undoOne(stored: StoredNamespace, previous: bigint): Promise<Restored> {
    const former = await this.retained(stored.id, previous);
    const undo = await this.undoOf(stored, previous);
    if (undo !== undefined) throw redoError(stored.id, undo);
    return this.restore(stored, former);
  }

  /** The previous release needs no choice of secrets, because it has just been working with its own. */
  private async returnTo(
    stored: StoredNamespace,
    number: bigint,
    choice: RollbackSecrets | undefined,
  ): Promise<RollbackPlan> {
    const former = await this.retained(stored.id, number);
    const undo = await this.undoOf(stored, number);
    const needsChoice = number !== stored.current?.release?.basedOn || choice === 'keep';
    const chosen = needsChoice ? await this.choices.apply(stored, former, choice) : {};
    const redo = undo && { release: String(number), undoneBy: String(undo.number), undoneAt: undo.createdAt };
    return {
      restored: [await this.restore(stored, { ...former, ...chosen })],
      movedOn: [],
      skipped: [],
      redo,
    };
  }

  /** Undefined for a deleted namespace, which must not block the rollback of the others. */
  private member(id: NamespaceId): Promise<StoredNamespace | undefined> {
    return readNamespace(this.client, id).catch((error: unknown) => {
      if (!isDeletedError(error)) throw error;
      return undefined;
    });
  }

  /**
   * Restores the previous release for all namespaces that were released together. Namespaces that were
   * released again since then are skipped.
   */
  private async undo(
    principal: Principal,
    id: NamespaceId,
    { release }: InForceDocument,
    skipsFirstReleases: boolean,
  ): Promise<RollbackPlan> {
    if (release === undefined) throw new CenterError(notKept(id, 'the current release'));
    const group = release.group ?? new Map([[formatRef(id), release.number]]);
    const restored: Restored[] = [];
    const movedOn: MovedOn[] = [];
    const skipped: NamespaceRef[] = [];
    for (const [name, number] of group) {
      const member = parseRef(name);
      const scope = { env: id.env, ...member };
      // Checked before it is read, so that the response does not depend on a namespace that the caller cannot view.
      if (!principal.may('viewer', scope)) throw foreignGroup(id, release);
      const stored = await this.member(scope);
      if (stored === undefined) continue;
      const now = stored.current?.row.release ?? 0n;
      const previous = stored.current?.release?.basedOn ?? 0n;
      if (now !== number) movedOn.push({ ...member, release: now.toString() });
      else if (previous === 0n && skipsFirstReleases) skipped.push(member);
      else if (principal.may('releaser', scope)) restored.push(await this.undoOne(stored, previous));
      else throw foreignGroup(id, release);
    }
    return { restored, movedOn, skipped };
  }

  private async retained(id: NamespaceId, number: bigint): Promise<ReleaseRow> {
    const { app, namespace } = id;
    if (number === 0n) {
      const message = `${app}/${namespace} has only one release, so there is nothing to roll back to; release corrected values instead`;
      throw new CenterError({ code: 'invalid', reason: 'no-earlier-release', message });
    }
    const kept = await readRelease(this.client, id, number);
    if (kept === undefined) throw new CenterError(notKept(id, `release ${number}`));
    return kept;
  }

  private async restore(
    stored: StoredNamespace,
    former: ReleaseRow & Pick<DocumentToRelease, 'secrets'>,
  ): Promise<Restored> {
    const { id, current } = stored;
    const { format, extends: bases, number: restores, secrets } = former;
    const content = await this.secrets.restored(stored, former);
    const seenCurrent = current?.revision ?? 0n;
    return { stored, document: { id, format, content, extends: bases, seenCurrent, restores, secrets } };
  }
}

/**
 * Only a restore brings back several namespaces together.
 *
 * @param undo the current release.
 */
function redoError(
  id: NamespaceId,
  { number, basedOn, restore, createdAt, group }: ReleaseHead,
): CenterError {
  const command = `conclave config restore ${id.app} --env ${id.env} --to ${new Date(createdAt - 1).toISOString()}`;
  const wholeApp = `restore the app from its timeline, or run \`${command}\``;
  const alone = `restore it from the history, or add --to ${basedOn}`;
  const ofRollback =
    group === undefined ? alone : `${alone} for this namespace alone; for all of them, ${wholeApp}`;
  const [undone, remedy] =
    restore === undefined
      ? ['has already been rolled back by release', ofRollback]
      : ['has already been undone by the restore in release', wholeApp];
  const message =
    `release ${basedOn} of ${refText(id)} ${undone} ${number}, and this rollback would bring it back; ` +
    `nothing was changed; if you want that, ${remedy}`;
  return new CenterError({ code: 'conflict', reason: 'redo', message });
}

function inForceOf({ id, current }: StoredNamespace, seen: string | undefined): InForceDocument {
  const { app, namespace } = id;
  if (current === undefined) {
    throw new CenterError({ code: 'not-found', message: `${app}/${namespace} has no current release` });
  }
  if (seen !== undefined && seen !== current.row.release.toString()) {
    const message = `the current release of ${app}/${namespace} is ${current.row.release}, not ${seen}; nothing was changed; review it again`;
    throw new CenterError({ code: 'conflict', message });
  }
  return current;
}

function foreignGroup(id: NamespaceId, { number, basedOn }: ReleaseRow): CenterError {
  const alone =
    basedOn === 0n
      ? 'it has no earlier release, so release corrected values instead'
      : `to roll back only ${refText(id)}, restore release ${basedOn} from its history, or add --to ${basedOn}`;
  const message = `release ${number} of ${refText(id)} includes a namespace for which you lack the role releaser; nothing was changed; ${alone}`;
  return new CenterError({ code: 'forbidden', message });
}

function notKept({ app, namespace }: NamespaceId, what: string) {
  return { code: 'not-found', message: `${what} of ${app}/${namespace} is no longer retained` } as const;
}
