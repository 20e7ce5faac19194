import { type PurgedBase, type Suspension } from '@conclave/center-api';
import { type StateView } from '@conclave/client';
import {
  type CatalogueObject,
  ConfigModelError,
  decodeNamespace,
  formatRef,
  type InstanceId,
  type InstanceRow,
  isWithin,
  namespaceKey,
  parseKey,
  parseRef,
  type Place,
  type Usage,
} from '@conclave/config-model';
import { hasReceived } from '../../fleet/instance/taken-releases.js';
import { type Principal } from '../../platform/access/principal.js';
import { type StoreClient } from '../../platform/runtime/runtime.js';
import { decodeReport } from '../../platform/store/instance-reports.js';
import { type LiveRow } from '../../platform/store/live-rows.js';
import { type Readership } from '../../platform/store/readership.js';
import { type Deletions } from '../../platform/store/tombstones.js';

/** A use, with the place that is used. */
export interface PlacedUsage {
  readonly usage: Usage;
  readonly place: Place;
}

/** Everything that an instance uses: its own app and environment, its namespaces and their bases. */
export function readsOf(id: InstanceId, row: InstanceRow): readonly PlacedUsage[] {
  const { env, app } = id;
  const reads: PlacedUsage[] = [{ usage: id, place: { env, app } }];
  for (const [name, { extends: bases }] of row.namespaces) {
    for (const uses of [name, ...(bases?.keys() ?? [])]) {
      const ref = parseRef(uses);
      // An instance that only asks for another app's namespace, without getting it, does not depend on it.
      if (ref.app !== app && !hasReceived(row, uses)) continue;
      reads.push({ usage: { ...id, uses }, place: { env, ...ref } });
    }
  }
  return reads;
}

/** Like {@link readsOf}, for a stored report. */
export function readsOfReport(key: string, text: string): readonly PlacedUsage[] {
  const reads = readable(() => {
    const parsed = parseKey(key);
    return parsed?.kind === 'instance' ? readsOf(parsed.id, decodeReport(text)) : [];
  });
  return reads ?? [];
}

/** Leaves out the reports of apps that cannot read the namespace. */
export async function withoutDenied(
  readership: Readership,
  all: readonly PlacedUsage[],
): Promise<readonly PlacedUsage[]> {
  const denied = new Map<string, boolean>();
  const kept: PlacedUsage[] = [];
  for (const each of all) {
    const { env, app, uses, instance } = each.usage;
    const key = JSON.stringify([env, app, uses]);
    if (instance !== undefined && uses !== undefined && !denied.has(key))
      denied.set(key, (await readership.denied({ env, ...parseRef(uses) }, [app])).size > 0);
    if (instance === undefined || denied.get(key) !== true) kept.push(each);
  }
  return kept;
}

/** The links of all current and gray releases, except those that will be purged. */
export function linksOf(config: StateView<LiveRow>, deletions: Deletions): readonly PlacedUsage[] {
  const awaitsPurge = (id: Place): boolean =>
    deletions.around(id).some(({ row }) => row.suspended === undefined);
  return [...config.entries.values()].flatMap(({ value: { key, row } }) => {
    if ((key.kind !== 'current' && key.kind !== 'gray') || !('extends' in row) || awaitsPurge(key.id))
      return [];
    return row.extends.map((base) => ({
      usage: { ...key.id, uses: formatRef(base) },
      place: { env: key.id.env, ...base },
    }));
  });
}

/** The links of deleted namespaces whose bases were purged after that deletion. Only then can a link outlive its base. */
export function linksToPurged(config: StateView<LiveRow>, deletions: Deletions): readonly PurgedBase[] {
  return [...config.entries.values()].flatMap(({ value: { key, row } }) => {
    if (key.kind !== 'current' || !('extends' in row)) return [];
    const deletedAt = Math.min(...deletions.around(key.id).map((tombstone) => tombstone.row.deletedAt));
    return row.extends
      .filter((base) => deletions.lastPurge(base) >= deletedAt)
      .map((base) => ({ ...key.id, base: formatRef(base) }));
  });
}

/** The uses that block the deletion of an object. Its links to itself are deleted with it. */
export function usagesOf(object: CatalogueObject, all: readonly PlacedUsage[]): readonly Usage[] {
  return all
    .filter(
      ({ usage, place }) =>
        isWithin(object, place) && (usage.instance !== undefined || !isWithin(object, usage)),
    )
    .map(({ usage }) => usage);
}

/** Shows each use as far as the caller may know it. Owners of a public namespace may know which apps use it. */
export class UsageNames {
  private readonly isPublic = new Map<string, boolean>();

  constructor(
    private readonly client: StoreClient,
    private readonly principal: Principal,
  ) {}

  async of({ uses, ...usage }: Usage): Promise<Omit<Suspension, 'at'>> {
    const { env, app, namespace } = usage;
    if (this.principal.may('viewer', { env, app, namespace })) return usage;
    if (uses === undefined || !this.principal.may('viewer', { env, ...parseRef(uses) })) return {};
    if (!this.isPublic.has(uses)) {
      const entry = await this.client.kv.get(namespaceKey(parseRef(uses)));
      this.isPublic.set(uses, entry !== null && decodeNamespace(entry.text).public);
    }
    return this.isPublic.get(uses) === true
      ? { env, app, ...(namespace === undefined ? {} : { namespace }) }
      : {};
  }
}

export function usageText({ env, app, instance, namespace }: Omit<Suspension, 'at'>): string {
  if (app === undefined) return 'an app that you cannot view';
  if (namespace !== undefined) return `namespace ${app}/${namespace} in ${env}`;
  return `${instance === undefined ? 'an instance' : `instance ${instance}`} of ${app} in ${env}`;
}

/** Undefined for a malformed row, which must not block a deletion. Clients write their own reports. */
export function readable<T>(read: () => T): T | undefined {
  try {
    return read();
  } catch (error) {
    if (error instanceof ConfigModelError) return undefined;
    throw error;
  }
}
