import { CenterError, type DeletedObject, type RemainingKeys, restorableDays } from '@conclave/center-api';
import { compare, type Comparison, op, type Revision } from '@conclave/client';
import {
  type CatalogueObject,
  decodeSegment,
  decodeTombstone,
  encodeTombstone,
  isWithin,
  objectPlace,
  objectScope,
  purgedKey,
  tombstoneKey,
  type TombstoneRow,
  type Usage,
} from '@conclave/config-model';
import { Injectable } from '@nestjs/common';
import { Catalogue } from '../../catalogue/catalogue.js';
import { Protections } from '../../pipeline/protection/protections.js';
import { type Principal } from '../../platform/access/principal.js';
import { audited } from '../../platform/audit-log/audit-entry.js';
import { checkNotDeleted, deletedError, notDeleted, objectText } from '../../platform/namespace/deleted.js';
import { CenterClock, StoreClient } from '../../platform/runtime/runtime.js';
import { LiveRows } from '../../platform/store/live-rows.js';
import { Readership } from '../../platform/store/readership.js';
import { StoreWriter, type Write } from '../../platform/store/store-writer.js';
import { Tombstones } from '../../platform/store/tombstones.js';
import { configRoot, instanceRoot, keysIn, rangesOf, releaseRoot } from './object-keys.js';
import { PurgeSteps } from './purge-steps.js';
import { remainingKeysOf } from './remaining-keys.js';
import { checkNoRollout } from './rollout-check.js';
import {
  linksOf,
  linksToPurged,
  readsOfReport,
  UsageNames,
  usagesOf,
  usageText,
  withoutDenied,
} from './usages.js';

export const dayMs = 86_400_000;
const namedMax = 10;

/** Deletes, lists, restores and purges environments, apps and namespaces. */
@Injectable()
export class DeletionService {
  constructor(
    private readonly client: StoreClient,
    private readonly rows: LiveRows,
    private readonly tombstones: Tombstones,
    private readonly catalogue: Catalogue,
    private readonly clock: CenterClock,
    private readonly writer: StoreWriter,
    private readonly steps: PurgeSteps,
    private readonly protections: Protections,
    private readonly readership: Readership,
  ) {}

  async list(principal: Principal): Promise<readonly DeletedObject[]> {
    principal.checkAnyRole();
    const names = new UsageNames(this.client, principal);
    const deletions = await this.tombstones.read();
    const visible = deletions.all.filter(({ object }) => principal.may('viewer', object));
    const config = visible.length === 0 ? undefined : await this.rows.view('config');
    const broken = config === undefined ? [] : linksToPurged(config, deletions);
    return Promise.all(
      visible.map(async ({ object, row }) => {
        const purgedBases = broken.filter((link) => isWithin(object, link) && principal.may('viewer', link));
        return { ...(await shown(object, row, names)), ...(purgedBases.length > 0 && { purgedBases }) };
      }),
    );
  }

  /**
   * Writes the tombstone. Deleting an object whose purge is suspended restarts its waiting period.
   *
   * @throws CenterError (rejects) `conflict` that names the dependents and readers; `not-found`.
   */
  async delete(principal: Principal, object: CatalogueObject): Promise<DeletedObject> {
    checkOwner(principal, object);
    const key = tombstoneKey(object);
    const names = new UsageNames(this.client, principal);
    return this.writer.retry(objectText(object), async () => {
      const stored = await this.client.kv.get(key);
      const before = stored === null ? undefined : decodeTombstone(stored.text);
      if (before === undefined) await this.catalogue.require(object, principal);
      else if (before.suspended === undefined) return shown(object, before, names);
      const { unusedAt, noNewLinks } = await this.checkUnused(object, names);
      await this.clock.confirm?.();
      const deletedAt = this.clock.wall();
      const purgeAt = (this.clock.latest?.() ?? deletedAt) + restorableDays * dayMs;
      const row = { deletedAt, deletedBy: principal.actor, purgeAt, unusedAt, isPurging: false };
      const isWritten = await this.commit(
        [compare.modRevision(key).equals(stored?.modRevision ?? 0n), noNewLinks],
        op.put(key, encodeTombstone(row)),
        audited(principal.actor, { action: `${object.kind}-deleted`, ...objectPlace(object) }),
      );
      return isWritten ? shown(object, row, names) : undefined;
    });
  }

  /** @throws CenterError `not-found` (rejects) once the purge has begun, or while its app is deleted. */
  async restore(principal: Principal, object: CatalogueObject): Promise<void> {
    checkOwner(principal, object);
    const key = tombstoneKey(object);
    const parent = object.kind === 'namespace' ? { app: object.app } : {};
    await this.writer.retry(objectText(object), async () => {
      const stored = await this.client.kv.get(key);
      await checkNotDeleted(this.client, [parent]);
      if (stored === null) {
        // An earlier request may have failed after its commit.
        await this.reconcile(object);
        throw notRestorable(object);
      }
      const row = decodeTombstone(stored.text);
      if (row.isPurging) throw deletedError(object, row);
      const isWritten = await this.commit(
        [compare.modRevision(key).equals(stored.modRevision), ...notDeleted(parent)],
        op.delete(key),
        audited(principal.actor, { action: `${object.kind}-restored`, ...objectPlace(object) }),
      );
      return isWritten ? true : undefined;
    });
    await this.reconcile(object);
  }

  /** A deleted app gets no new data keys. */
  private async reconcile(object: CatalogueObject): Promise<void> {
    if (object.kind === 'app') await this.readership.widened({ restoredApp: object.app });
  }

  /**
   * Purges a deleted object now. If this is interrupted, the purge job completes it.
   *
   * @throws CenterError (rejects) `conflict` if it has been used since its deletion; `forbidden`; `not-found`.
   */
  async purge(principal: Principal, object: CatalogueObject): Promise<void> {
    checkOwner(principal, object);
    const key = tombstoneKey(object);
    const tombstone = await this.writer.retry(objectText(object), async () => {
      const stored = await this.client.kv.get(key);
      if (stored === null) throw notRestorable(object);
      const before = decodeTombstone(stored.text);
      if (before.isPurging) return { object, row: before, revision: stored.modRevision };
      const { noNewLinks } = await this.checkUnused(object, new UsageNames(this.client, principal));
      if (before.suspended !== undefined) throw purgeSuspended(object);
      await this.checkUnprotected(principal, object);
      const row = { ...before, isPurging: true, purgedBy: principal.actor };
      const revision = await this.writer.commit(
        [compare.modRevision(key).equals(stored.modRevision), noNewLinks],
        [op.put(key, encodeTombstone(row))],
      );
      return revision === undefined ? undefined : { object, row, revision };
    });
    await this.steps.purge(tombstone);
    // Another center may have written the last step, and lists must include it.
    this.tombstones.wrote((await this.client.kv.get(purgedKey(object)))?.modRevision ?? tombstone.revision);
  }

  async remainingKeys(principal: Principal, app: string): Promise<RemainingKeys> {
    checkOwner(principal, { kind: 'app', app });
    return remainingKeysOf(this.client, app);
  }

  /** One user must not destroy protected releases at once. Root may, because root can also turn protection off. */
  private async checkUnprotected(principal: Principal, object: CatalogueObject): Promise<void> {
    for (const range of await rangesOf(this.client, releaseRoot, object)) {
      if ((await keysIn(this.client, range, 1)).length === 0) continue;
      const env = decodeSegment(range.key.slice(releaseRoot.length).split('/')[0]!);
      await this.protections.checkLogin(principal, env);
      if (!principal.isAdministrator && (await this.protections.read(env)) !== undefined)
        throw purgeDenied(object, env);
    }
  }

  /**
   * Readers come from the store, and the purge checks every report after `unusedAt`. Links come from memory, so
   * the tombstone is written only if no release is newer than that copy.
   */
  private async checkUnused(
    object: CatalogueObject,
    names: UsageNames,
  ): Promise<{ readonly unusedAt: Revision; readonly noNewLinks: Comparison }> {
    const { entries, revision } = await this.client.kv.range(instanceRoot, { prefix: true });
    const config = await this.rows.view('config', await this.lastRelease());
    checkNoRollout(object, config);
    const links = linksOf(config, await this.tombstones.read());
    const reads = entries
      .flatMap(({ key, text }) => readsOfReport(key, text))
      .filter(({ place }) => isWithin(object, place));
    const usages = usagesOf(object, [...links, ...(await withoutDenied(this.readership, reads))]);
    if (usages.length > 0) throw await inUse(object, usages, names);
    const noNewLinks = compare.modRevision(configRoot, { prefix: true }).lessThan(config.revision + 1n);
    return { unusedAt: revision, noNewLinks };
  }

  private async lastRelease(): Promise<Revision> {
    const minModRevision = (await this.rows.view('config')).revision + 1n;
    const { entries } = await this.client.kv.range(configRoot, {
      prefix: true,
      keysOnly: true,
      minModRevision,
    });
    return entries.reduce((last, { modRevision }) => (modRevision > last ? modRevision : last), 0n);
  }

  private async commit(conditions: readonly Comparison[], ...operations: readonly Write[]): Promise<boolean> {
    const revision = await this.writer.commit(conditions, operations);
    if (revision !== undefined) this.tombstones.wrote(revision);
    return revision !== undefined;
  }
}

/** The role that creates a namespace also deletes it. */
function checkOwner(principal: Principal, object: CatalogueObject): void {
  principal.check('admin', [{ ...objectScope(object), namespace: '*' }]);
}

async function shown(object: CatalogueObject, row: TombstoneRow, names: UsageNames): Promise<DeletedObject> {
  const { deletedAt, deletedBy, purgeAt, suspended, isPurging } = row;
  const deleted = { object, deletedAt, deletedBy };
  if (suspended === undefined) return { ...deleted, state: isPurging ? 'purging' : 'waiting', purgeAt };
  return { ...deleted, state: 'suspended', suspension: { ...(await names.of(suspended)), at: suspended.at } };
}

async function inUse(
  object: CatalogueObject,
  usages: readonly Usage[],
  names: UsageNames,
): Promise<CenterError> {
  const texts = new Set<string>();
  for (const usage of usages) texts.add(usageText(await names.of(usage)));
  const more = texts.size > namedMax ? ` and ${texts.size - namedMax} more` : '';
  const hint = texts.has(usageText({}))
    ? '; to list the apps that extend it, run: conclave config links'
    : '';
  const message =
    `${objectText(object)} is in use by ${[...texts].slice(0, namedMax).join(', ')}${more}; nothing was deleted; ` +
    `stop the instances that read it, and release the namespaces that extend it without that link${hint}`;
  return new CenterError({ code: 'conflict', reason: 'in-use', message });
}

function purgeDenied(object: CatalogueObject, env: string): CenterError {
  const message = `${objectText(object)} has releases in the protected environment '${env}'; nothing was changed; ask root to purge it, or wait for its scheduled purge`;
  return new CenterError({ code: 'forbidden', message });
}

function purgeSuspended(object: CatalogueObject): CenterError {
  const message = `${objectText(object)} was used after its deletion; nothing was changed; if it is no longer needed, delete it again and then purge it; to see what used it, run: conclave config deleted`;
  return new CenterError({ code: 'conflict', reason: 'in-use', message });
}

function notRestorable(object: CatalogueObject): CenterError {
  const message = `${objectText(object)} is not deleted, or has already been purged; nothing was changed; to list what you can restore or purge, run: conclave config deleted`;
  return new CenterError({ code: 'not-found', message });
}
