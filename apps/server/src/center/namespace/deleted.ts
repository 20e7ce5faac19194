import { CenterError } from '@conclave/center-api';
import { compare, type Comparison, type ConclaveClient, op } from '@conclave/client';
import {
  type CatalogueObject,
  centerPrefixes,
  decodeTombstone,
  objectName,
  objectsAround,
  type Place,
  tombstoneKey,
  type TombstoneRow,
} from '@conclave/config-model';

/** etcd allows 128 operations in a transaction by default. */
const keysPerRead = 100;

/** `the app 'shop'` */
export function objectText(object: CatalogueObject): string {
  return `the ${object.kind === 'env' ? 'environment' : object.kind} '${objectName(object)}'`;
}

export function deletedError(
  object: CatalogueObject,
  { isPurging }: TombstoneRow,
  code: 'not-found' | 'already-exists' = 'not-found',
): CenterError {
  const name = objectName(object);
  const word = /^[\w./%-]+$/.test(name) ? name : 'NAME';
  const message = isPurging
    ? `${objectText(object)} was deleted and is being purged; nothing was changed; you can reuse its name in a few minutes`
    : `${objectText(object)} was deleted, and its name is reserved until it is purged; nothing was changed; ` +
      `to restore it, run: conclave config ${object.kind} restore ${word}`;
  return new CenterError({ code, reason: 'deleted', message });
}

/**
 * Rejects places in a deleted environment, app or namespace. Authorize the caller first, because the error names
 * the object.
 *
 * @returns (resolves) the condition that makes a write atomic with this check. It is a single comparison for any
 * number of places, so it also fails when something else was deleted meanwhile: check again and retry.
 * @throws CenterError `not-found` (rejects).
 */
export async function checkNotDeleted(
  { kv }: Pick<ConclaveClient, 'kv'>,
  places: readonly Place[],
): Promise<Comparison> {
  const objects = new Map(places.flatMap(objectsAround).map((object) => [tombstoneKey(object), object]));
  const keys = [...objects.keys()];
  let checkedAt: bigint | undefined;
  do {
    const gets = keys.splice(0, keysPerRead).map((key) => op.get(key));
    const { results, revision } = await kv
      .txn()
      .do(...gets)
      .commit();
    checkedAt ??= revision;
    const [found] = results.flatMap((result) => (result.kind === 'range' ? result.entries : []));
    if (found !== undefined) throw deletedError(objects.get(found.key)!, decodeTombstone(found.text));
  } while (keys.length > 0);
  return compare.modRevision(centerPrefixes.deleted, { prefix: true }).lessThan(checkedAt + 1n);
}

/** The conditions for a write to one place. If the write fails, {@link checkNotDeleted} gives the error. */
export function notDeleted(place: Place): readonly Comparison[] {
  return objectsAround(place).map((object) => compare.missing(tombstoneKey(object)));
}
