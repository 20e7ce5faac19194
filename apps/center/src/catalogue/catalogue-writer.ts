import {
  type App,
  CenterError,
  type ChangeApp,
  type ChangeEnv,
  type ChangeNamespace,
  type CreateApp,
  type CreateEnv,
  type CreateNamespace,
  type Env,
  isProductionName,
  type NamespaceSummary,
} from '@conclave/center-api';
import { compare, op, type Revision } from '@conclave/client';
import {
  type Actor,
  type AppRow,
  type CatalogueObject,
  centerPrefixes,
  checkedName,
  decodeApp,
  decodeEnv,
  decodeNamespace,
  decodeTombstone,
  encodeCatalogueRow,
  encodeSegment,
  type EnvRow,
  type NamespaceRef,
  type NamespaceRow,
  objectKey,
  objectPlace,
  tombstoneKey,
} from '@conclave/config-model';
import { Injectable } from '@nestjs/common';
import { audited } from '../platform/audit-log/audit-entry.js';
import { type AuditEvent } from '../platform/audit-log/audit-events.js';
import { changedSettings, type Settings } from '../platform/audit-log/changed-settings.js';
import { checkNotDeleted, deletedError, notDeleted, objectText } from '../platform/namespace/deleted.js';
import { CenterClock, StoreClient } from '../platform/runtime/runtime.js';
import { StoreWriter, type Write } from '../platform/store/store-writer.js';
import { Tombstones } from '../platform/store/tombstones.js';
import { Catalogue, declaredSummary, described } from './catalogue.js';
import { envPolicyOf, readStoredPolicy } from './env-policy-row.js';

type CatalogueRow = AppRow | EnvRow | NamespaceRow;

const decoders = { env: decodeEnv, app: decodeApp, namespace: decodeNamespace };

/** Creates and changes the rows that declare environments, apps and namespaces. A change declares an undeclared one. */
@Injectable()
export class CatalogueWriter {
  constructor(
    private readonly client: StoreClient,
    private readonly catalogue: Catalogue,
    private readonly tombstones: Tombstones,
    private readonly clock: CenterClock,
    private readonly writer: StoreWriter,
  ) {}

  /** @param clonedFrom the name of the source, for a clone. */
  async createEnv(create: CreateEnv, by: Actor, clonedFrom?: string): Promise<Env> {
    const { name: env, isImported, isProduction = isProductionName(env), description } = create;
    checkName(env, isImported);
    const row = { ...(await this.lastEnv(by)), production: isProduction, ...described(description) };
    await this.create({ kind: 'env', env }, row, { action: 'env-created', env }, clonedFrom);
    return shownEnv(env, row);
  }

  async createApp(
    { name: app, isImported, description }: CreateApp,
    by: Actor,
    clonedFrom?: string,
  ): Promise<App> {
    checkName(app, isImported);
    const row = { ...this.created(by), ...described(description) };
    await this.create({ kind: 'app', app }, row, { action: 'app-created', app }, clonedFrom);
    return { name: app, isDeclared: true, ...described(description) };
  }

  async createNamespace(
    app: string,
    create: CreateNamespace,
    by: Actor,
    clonedFrom?: string,
  ): Promise<NamespaceSummary> {
    const { name: namespace, isImported, format = 'yaml', isPublic = false, description } = create;
    checkName(namespace, isImported);
    const ref = { app, namespace };
    const row = { ...this.created(by), format, public: isPublic, ...described(description) };
    await this.create(
      { kind: 'namespace', ...ref },
      row,
      { action: 'namespace-created', ...ref },
      clonedFrom,
    );
    return declaredSummary(ref, row);
  }

  async changeEnv(
    env: string,
    { isProduction, description, position, enforcePreflight }: ChangeEnv,
    by: Actor,
  ): Promise<Env> {
    const order = position === undefined ? undefined : await this.makeRoom(env, position, by);
    const event = { action: 'env-changed', env } as const;
    const row = await this.change({ kind: 'env', env }, by, event, async (stored) => {
      const before = stored === undefined ? await this.lastEnv(by) : decodeEnv(stored);
      const production = isProduction ?? before.production;
      const enforced = typeof enforcePreflight === 'boolean' ? { enforcePreflight } : {};
      return withDescription(
        { ...before, ...enforced, production, order: order ?? before.order },
        description,
      );
    });
    return shownEnv(env, row);
  }

  async changeApp(app: string, { description }: ChangeApp, by: Actor): Promise<App> {
    const row = await this.change({ kind: 'app', app }, by, { action: 'app-changed', app }, (stored) =>
      withDescription(stored === undefined ? this.created(by) : decodeApp(stored), description),
    );
    return { name: app, isDeclared: true, ...described(row.description) };
  }

  async changeNamespace(
    { app, namespace }: NamespaceRef,
    { isPublic, description }: ChangeNamespace,
    by: Actor,
  ): Promise<NamespaceSummary> {
    const ref = { app, namespace };
    const event = { action: 'namespace-changed', ...ref } as const;
    const row = await this.change({ kind: 'namespace', ...ref }, by, event, async (stored, revision) => {
      const before: NamespaceRow =
        stored === undefined
          ? { ...this.created(by), format: await this.catalogue.undeclaredFormat(ref), public: false }
          : decodeNamespace(stored);
      const staysPublic = before.public && isPublic !== false;
      const publicSince = staysPublic ? (before.publicSince ?? revision.toString()) : undefined;
      return withDescription({ ...before, public: isPublic ?? before.public, publicSince }, description);
    });
    return declaredSummary(ref, row);
  }

  /**
   * Renumbers the other environments, and returns the order that is free for this one. Their relative order
   * stays the same when all writes are done, and repeating an interrupted move completes it.
   */
  private async makeRoom(moved: string, position: number, by: Actor): Promise<number> {
    const others = (await this.catalogue.envs()).filter(({ name }) => name !== moved);
    const free = Math.min(position - 1, others.length);
    for (const [at, { name: env, isDeclared }] of others.entries()) {
      // Undeclared environments are listed last without a row.
      if (!isDeclared && at >= free) continue;
      const order = at < free ? at : at + 1;
      await this.change({ kind: 'env', env }, by, undefined, (stored) => ({
        ...(stored === undefined ? { ...this.created(by), production: false } : decodeEnv(stored)),
        order,
      }));
    }
    return free;
  }

  /** The row of an environment at the end of the list. */
  private async lastEnv(by: Actor): Promise<EnvRow> {
    const { entries } = await this.client.kv.range(centerPrefixes.envs, { prefix: true });
    const order = Math.max(-1, ...entries.map(({ text }) => orderOf(text))) + 1;
    return { ...this.created(by), order, production: false };
  }

  private created(by: Actor): AppRow {
    return { createdAt: this.clock.wall(), createdBy: by };
  }

  private async create(
    object: CatalogueObject,
    row: CatalogueRow,
    created: AuditEvent,
    clonedFrom?: string,
  ): Promise<void> {
    const event: AuditEvent =
      clonedFrom === undefined
        ? created
        : { action: `${object.kind}-cloned`, ...objectPlace(object), detail: clonedFrom };
    const settings = changedSettings(undefined, { ...row, order: undefined });
    const audit = audited(row.createdBy, { ...event, settings });
    if (await this.write(object, 0n, { ...row, clonedFrom }, [audit])) return;
    const tombstone = await this.client.kv.get(tombstoneKey(object));
    if (tombstone !== null) throw deletedError(object, decodeTombstone(tombstone.text), 'already-exists');
    await checkNotDeleted(this.client, [object]);
    throw alreadyExists(object);
  }

  /** @throws CenterError `conflict`, or `not-found` for a deleted object (rejects). */
  private async change<Row extends CatalogueRow>(
    object: CatalogueObject,
    by: Actor,
    event: AuditEvent | undefined,
    next: (stored: string | undefined, revision: Revision) => Row | Promise<Row>,
  ): Promise<Row> {
    const stored = await this.client.kv.get(objectKey(object));
    const row = await next(stored?.text, stored?.modRevision ?? 0n);
    const audit =
      event === undefined
        ? []
        : [audited(by, { ...event, settings: await this.changesOf(object, stored?.text, row) })];
    if (await this.write(object, stored?.modRevision ?? 0n, row, audit)) return row;
    await checkNotDeleted(this.client, [object]);
    const message = `another user changed ${objectText(object)} at the same time; your change was not saved; reload and retry`;
    throw new CenterError({ code: 'conflict', message });
  }

  /** The mark as production also turns an environment's automatic rollback on or off. */
  private async changesOf(
    object: CatalogueObject,
    stored: string | undefined,
    after: Settings,
  ): Promise<AuditEvent['settings']> {
    const before: Settings | undefined = stored === undefined ? undefined : decoders[object.kind](stored);
    if (object.kind !== 'env') return changedSettings(before, after);
    const policy = await readStoredPolicy(this.client, object.env);
    const withPolicy = (row: Settings | undefined): Settings => ({
      ...row,
      ...envPolicyOf({ ...policy, isProduction: row?.production === true }),
    });
    return changedSettings(withPolicy(before), withPolicy(after));
  }

  /** Writes a row if its revision is still `seen`, which is 0n for a new one, and the object is not deleted. */
  private async write(
    object: CatalogueObject,
    seen: Revision,
    row: CatalogueRow,
    also: readonly Write[],
  ): Promise<boolean> {
    const key = objectKey(object);
    const revision = await this.writer.commit(
      [compare.modRevision(key).equals(seen), ...notDeleted(object)],
      [op.put(key, encodeCatalogueRow(row)), ...also],
    );
    if (revision !== undefined) this.tombstones.wrote(revision);
    return revision !== undefined;
  }
}

export function alreadyExists(object: CatalogueObject): CenterError {
  return new CenterError({
    code: 'already-exists',
    message: `${objectText(object)} already exists`,
    field: 'name',
  });
}

/** @throws ConfigModelError `invalid-name`. */
function checkName(name: string, isImported = false): void {
  if (isImported) encodeSegment(name);
  else checkedName(name, 'name');
}

/** An unreadable row is not listed, so it must not prevent a new environment. */
function orderOf(text: string): number {
  try {
    return decodeEnv(text).order;
  } catch {
    return -1;
  }
}

function withDescription<Row extends CatalogueRow>(row: Row, description: string | undefined): Row {
  return { ...row, description: described(description ?? row.description).description };
}

function shownEnv(name: string, { production, description, enforcePreflight }: EnvRow): Env {
  const enforced = enforcePreflight === true ? { enforcePreflight } : {};
  return { name, isProduction: production, ...enforced, isDeclared: true, ...described(description) };
}
