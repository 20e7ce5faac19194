import {
  CenterError,
  type CreateRollback,
  type ReleasedDocument,
  type ReleaseOutcome,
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
import { type Principal } from '../../platform/access/principal.js';
import { DeclaredSecrets } from '../../fleet/declared/declared-secrets.js';
import { Instances } from '../../fleet/instance/instances.js';
import { DocumentSecrets } from '../../pipeline/keys/document-secrets.js';
import { changedValues } from '../../platform/namespace/changed-values.js';
import { isDeletedError } from '../../platform/namespace/deleted.js';
import { settingChanges } from '../../platform/namespace/inheritance.js';
import {
  type InForceDocument,
  readNamespace,
  readRelease,
  type StoredNamespace,
} from '../../platform/namespace/stored-namespace.js';
import { requestPreflight } from '../../pipeline/publishing/preflight-request.js';
import { ReleasePipeline } from '../../pipeline/publishing/release-pipeline.js';
import { type DocumentToRelease } from '../../pipeline/publishing/release-request.js';
import { StoreClient } from '../../platform/runtime/runtime.js';
import { outcomeOf } from './outcome.js';

interface Restored {
  readonly document: DocumentToRelease;
  readonly shown: ReleasedDocument;
}

type MovedOn = NonNullable<ReleaseOutcome['movedOn']>[number];

interface RollbackPlan {
  readonly restored: readonly Restored[];
  readonly movedOn: readonly MovedOn[];
  readonly skipped: readonly NamespaceRef[];
}

/** Restores earlier releases. Each rollback is a new release with the old content. Drafts are not changed. */
@Injectable()
export class RollbackService {
  constructor(
    private readonly client: StoreClient,
    private readonly pipeline: ReleasePipeline,
    private readonly instances: Instances,
    private readonly secrets: DocumentSecrets,
    private readonly declaredSecrets: DeclaredSecrets,
  ) {}

  /**
   * @throws CenterError (rejects): `not-found` for a release that is no longer kept, `conflict` when another
   * one is in force.
   */
  async rollback(principal: Principal, create: CreateRollback): Promise<ReleaseOutcome> {
    const { env, app, namespace, to, comment = '' } = create;
    const id = { env, app, namespace };
    this.pipeline.authorize(principal, env, [id]);
    const stored = await readNamespace(this.client, id);
    const inForce = inForceOf(stored, create.seenRelease);
    const { restored, movedOn, skipped } =
      to === undefined
        ? await this.undo(principal, id, inForce, create.skipFirstReleases === true)
        : { restored: [await this.restore(stored, BigInt(to))], movedOn: [], skipped: [] };
    const shown = restored.map((each) => each.shown);
    const untouched = {
      ...(movedOn.length === 0 ? {} : { movedOn }),
      ...(skipped.length === 0 ? {} : { skipped }),
    };
    const documents = restored.map(({ document }) => document);
    const { request, response: checked } = requestPreflight(create);
    // Undoing the latest release must work while instances are failing.
    const isUndo = to === undefined || BigInt(to) === inForce.release?.basedOn;
    const preflight = isUndo ? 'skip' : request;
    const proposal = { kind: 'rollback', caller: principal, env, documents, preflight, isUndo } as const;
    if (create.dryRun === true || documents.length === 0) {
      if (documents.length > 0) await this.pipeline.validate(proposal);
      return { env, documents: shown, ...untouched, ...checked };
    }
    const takers = await this.instances.readers(
      env,
      documents.map((document) => document.id),
    );
    const released = await this.pipeline.release(proposal, { comment, instances: takers.length });
    return { ...outcomeOf(env, shown, released), ...untouched, ...checked };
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
      const stored = await readNamespace(this.client, scope).catch((error: unknown) => {
        if (!isDeletedError(error)) throw error;
      });
      // A deleted member must not block the rollback of the others.
      if (stored === undefined) continue;
      const now = stored.current?.row.release ?? 0n;
      const previous = stored.current?.release?.basedOn ?? 0n;
      if (now !== number) movedOn.push({ ...member, release: now.toString() });
      else if (previous === 0n && skipsFirstReleases) skipped.push(member);
      else if (principal.may('releaser', scope)) restored.push(await this.restore(stored, previous));
      else throw foreignGroup(id, release);
    }
    return { restored, movedOn, skipped };
  }

  private async restore(stored: StoredNamespace, number: bigint): Promise<Restored> {
    const { id, current } = stored;
    const { app, namespace } = id;
    if (number === 0n) {
      const message = `${app}/${namespace} has only one release, so there is nothing to roll back to; release corrected values instead`;
      throw new CenterError({ code: 'invalid', reason: 'no-earlier-release', message });
    }
    const kept = await readRelease(this.client, id, number);
    if (kept === undefined) throw new CenterError(notKept(id, `release ${number}`));
    const former = { ...kept, content: await this.secrets.restored(stored, kept) };
    const inForce = current && { format: current.row.format, content: current.content };
    const shown: ReleasedDocument = {
      app,
      namespace,
      release: ((current?.row.release ?? 0n) + 1n).toString(),
      changes: changedValues(inForce, former),
      ...settingChanges(current?.row, former),
      instances: (await this.instances.readers(id.env, [id])).length,
    };
    return { shown: await this.declaredSecrets.masked(id, shown), document: documentOf(id, current, former) };
  }
}

function documentOf(
  id: NamespaceId,
  current: InForceDocument | undefined,
  former: ReleaseRow,
): DocumentToRelease {
  const { format, content, extends: below, number } = former;
  return { id, format, content, extends: below, seenCurrent: current?.revision ?? 0n, restores: number };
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
