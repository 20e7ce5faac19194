import { parseGrant } from '@conclave/center-api';
import { compare, op, type Operation, type Revision } from '@conclave/client';
import {
  type CatalogueObject,
  centerPrefixes,
  decodeTombstone,
  encodeSegment,
  encodeTombstone,
  isWithin,
  keysRoot,
  objectKey,
  objectPlace,
  purgedKey,
  scopesRoot,
  tombstoneKey,
  type TombstoneRow,
  type Usage,
} from '@conclave/config-model';
import { Injectable } from '@nestjs/common';
import { policyRoot } from '../../catalogue/env-policy-row.js';
import { secretFlagsRoot } from '../../fleet/declared/secret-flags.js';
import { fleetRoot } from '../../fleet/instance/fleet-rows.js';
import { fleetEventsRoot } from '../../fleet/journal/fleet-events.js';
import { episodesRoot } from '../../fleet/scheduled-jobs/episode-rows.js';
import { recordKeysBelow } from '../../fleet/scheduled-jobs/schedule-scopes.js';
import { openVerdictRoot, verdictRoot } from '../../fleet/verdict/verdict-row.js';
import { placeOf } from '../../identity/token/token-names.js';
import { audited, centerActor } from '../../platform/audit-log/audit-entry.js';
import { StoreUsers } from '../../platform/member/store-users.js';
import { objectText } from '../../platform/namespace/deleted.js';
import { CenterClock, Member, StoreClient } from '../../platform/runtime/runtime.js';
import { tolerate } from '../../platform/store/store-errors.js';
import { StoreWriter, type Write } from '../../platform/store/store-writer.js';
import { type Tombstone, Tombstones } from '../../platform/store/tombstones.js';
import {
  below,
  configRoot,
  instanceRoot,
  type KeyRange,
  keysIn,
  namespaceRows,
  only,
  rangesOf,
  releaseRoot,
} from './object-keys.js';
import { releaseRecordsOf } from './release-records.js';
import { remainingDetail, remainingKeysOf } from './remaining-keys.js';
import { SharedKeys } from './shared-keys.js';

const decisionRoot = '/conclave/sharing/decisions/';
const keysPerStep = 200;

/**
 * The writes of a purge. Each one compares the tombstone's revision, so it does nothing after a restore, a
 * suspension, or the end of the same purge in another center.
 */
@Injectable()
export class PurgeSteps {
  /** By tombstone revision, so that a request and the job share one purge. */
  private readonly running = new Map<string, Promise<void>>();

  constructor(
    private readonly client: StoreClient,
    private readonly tombstones: Tombstones,
    private readonly users: StoreUsers,
    private readonly member: Member,
    private readonly clock: CenterClock,
    private readonly writer: StoreWriter,
    private readonly sharedKeys: SharedKeys,
  ) {}

  /** @param revision the revision of the use. One from before the deletion is ignored. */
  async suspend(object: CatalogueObject, usage: Usage, revision: Revision): Promise<void> {
    const event = { action: `${object.kind}-purge-suspended`, ...objectPlace(object) } as const;
    await this.update(
      object,
      (row) =>
        revision > row.unusedAt ? { ...row, suspended: { ...usage, at: this.clock.wall() } } : undefined,
      audited(centerActor, event),
    );
  }

  async postpone(object: CatalogueObject, purgeAt: number): Promise<void> {
    await this.update(object, (row) => (row.purgeAt < purgeAt ? { ...row, purgeAt } : undefined));
  }

  /** Begins or resumes a purge. Once `isPurging` is stored, a restore is rejected. */
  purge(tombstone: Tombstone): Promise<void> {
    const id = `${tombstone.revision}${tombstoneKey(tombstone.object)}`;
    const purge = this.running.get(id) ?? this.run(tombstone).finally(() => this.running.delete(id));
    this.running.set(id, purge);
    return purge;
  }

  private async run({ object, row, revision: seen }: Tombstone): Promise<void> {
    const key = tombstoneKey(object);
    const revision = row.isPurging
      ? seen
      : await this.commit(object, seen, op.put(key, encodeTombstone({ ...row, isPurging: true })));
    if (revision === undefined) return;
    // Changes of readers, users and roles cannot compare the tombstone, so it is read before each of them.
    const hasEnded = async (): Promise<boolean> => (await this.client.kv.get(key))?.modRevision !== revision;
    if (object.kind === 'app') {
      // This precedes the rows, because a release gives every recorded reader its keys again.
      for (const id of await this.sharedKeys.namespacesReadBy(object.app)) {
        if (await hasEnded()) return;
        await this.sharedKeys.removeReader(id, object.app);
      }
    }
    for (const range of await this.rowsOf(object))
      if (!(await this.deleteRows(object, revision, range))) return;
    for (const step of await this.accountSteps(object)) {
      if (await hasEnded()) return;
      // Another center may have removed it first.
      await step().catch(tolerate('UserNotFound', 'RoleNotFound', 'PermissionNotGranted'));
    }
    const remaining =
      object.kind === 'app' ? remainingDetail(await remainingKeysOf(this.client, object.app)) : {};
    const event = { action: `${object.kind}-purged`, ...objectPlace(object), ...remaining } as const;
    // The record's time covers the audit entry.
    const purgeAt = this.clock.wall();
    const entry = audited(row.purgedBy ?? centerActor, event, purgeAt);
    const record = op.put(purgedKey(object), encodeTombstone({ ...row, purgeAt, isPurging: false }));
    const ended = await this.commit(
      object,
      revision,
      op.delete(objectKey(object)),
      op.delete(key),
      record,
      entry,
    );
    if (ended !== undefined) this.tombstones.wrote(ended);
  }

  private async rowsOf(object: CatalogueObject): Promise<readonly KeyRange[]> {
    const ranges = await releaseRecordsOf(this.client, object);
    ranges.push(...(await this.sharedKeys.copiesOf(object)));
    for (const root of [configRoot, centerPrefixes.drafts, releaseRoot, decisionRoot, keysRoot]) {
      ranges.push(...(await rangesOf(this.client, root, object)));
    }
    for (const root of [
      instanceRoot,
      secretFlagsRoot,
      fleetRoot,
      fleetEventsRoot,
      openVerdictRoot,
      verdictRoot,
    ])
      ranges.push(...(await rangesOf(this.client, root, object)));
    if (object.kind !== 'namespace') ranges.push(...(await this.jobRowsOf(object)));
    if (object.kind === 'env') ranges.push(...(await rangesOf(this.client, policyRoot, object)));
    if (object.kind !== 'app') return ranges;
    const deletedNamespaces = below(`${centerPrefixes.deleted}namespace/${encodeSegment(object.app)}`);
    return [...ranges, namespaceRows(object.app), deletedNamespaces];
  }

  /** The other keys of a schedule are attached to leases. Deleting a claim could let its time run twice. */
  private async jobRowsOf(object: CatalogueObject): Promise<readonly KeyRange[]> {
    const scopes = await rangesOf(this.client, scopesRoot, object);
    const records = await Promise.all(scopes.map(({ key }) => recordKeysBelow(this.client, key)));
    return [...records.flat().map(only), ...(await rangesOf(this.client, episodesRoot, object))];
  }

  /** @returns false (resolves) when another center has completed the purge. */
  private async deleteRows(object: CatalogueObject, revision: Revision, range: KeyRange): Promise<boolean> {
    for await (const step of this.deletionsOf(range))
      if ((await this.commit(object, revision, step)) === undefined) return false;
    return true;
  }

  /** Each step deletes the first keys that are left. */
  private async *deletionsOf(range: KeyRange): AsyncGenerator<Operation> {
    for (;;) {
      const last = (await keysIn(this.client, range, keysPerStep)).at(-1);
      if (last === undefined) return;
      yield op.delete(range.key, { rangeEnd: `${last}\0` });
    }
  }

  /** Removes the object's tokens, other tokens' access to it, and the roles that name it. */
  private async accountSteps(object: CatalogueObject): Promise<readonly (() => Promise<void>)[]> {
    if (!this.member.isPresent) return [];
    const { users } = this;
    const steps = (await users.users())
      .filter((name) => isWithin(object, placeOf(name) ?? {}))
      .map((name) => () => users.deleteUser(name));
    for (const role of await users.roles()) {
      const token = placeOf(role);
      if (isWithin(object, token ?? parseGrant(role) ?? {})) steps.push(() => users.deleteRole(role));
      else if (token !== undefined) {
        const rights = (await users.rights(role)).filter(({ key }) => isKeyOf(object, key));
        steps.push(...rights.map((right) => () => users.revokeRight(role, right)));
      }
    }
    return steps;
  }

  /** Changes a tombstone that is neither suspended nor being purged. */
  private async update(
    object: CatalogueObject,
    change: (row: TombstoneRow) => TombstoneRow | undefined,
    ...more: readonly Write[]
  ): Promise<void> {
    await this.writer.retry(objectText(object), async () => {
      const stored = await this.client.kv.get(tombstoneKey(object));
      if (stored === null) return true;
      const before = decodeTombstone(stored.text);
      const row = before.isPurging || before.suspended !== undefined ? undefined : change(before);
      if (row === undefined) return true;
      const revision = await this.commit(
        object,
        stored.modRevision,
        op.put(stored.key, encodeTombstone(row)),
        ...more,
      );
      if (revision !== undefined) this.tombstones.wrote(revision);
      return revision;
    });
  }

  private commit(
    object: CatalogueObject,
    seen: Revision,
    ...operations: readonly Write[]
  ): Promise<Revision | undefined> {
    return this.writer.commit([compare.modRevision(tombstoneKey(object)).equals(seen)], operations);
  }
}

/** True for the key of a permission that lies within an object's configuration or releases. */
function isKeyOf(object: CatalogueObject, key: string): boolean {
  const root = [configRoot, releaseRoot].find((each) => key.startsWith(each));
  // The last part has no slash after it, so it may be the beginning of a longer name.
  const [env, app, namespace] = root === undefined ? [] : key.slice(root.length).split('/').slice(0, -1);
  if (object.kind === 'env') return env === encodeSegment(object.env);
  return (
    app === encodeSegment(object.app) &&
    (object.kind === 'app' || namespace === encodeSegment(object.namespace))
  );
}
