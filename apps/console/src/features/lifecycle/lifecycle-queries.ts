import { type CatalogueObject, objectScope } from '@conclave/config-model';
import { queryOptions } from '@tanstack/react-query';
import { center, queries } from '../../data/center.js';
import { refreshed } from '../../data/freshness.js';
import { type Needs } from '../../parts/write-button.js';

/** The progress of a purge causes no live event, so this also polls. */
export const deletedQuery = () =>
  queryOptions({
    queryKey: ['names', 'deleted'],
    queryFn: () => center().lifecycle.deleted(),
    ...refreshed({ events: ['names'], intervalMs: 30_000 }),
  });

/** The role that edits, deletes and restores an object. */
export function ownerOf(object: CatalogueObject): Needs {
  return { role: 'admin', scope: { ...objectScope(object), namespace: '*' } };
}

export async function reloadNames(): Promise<void> {
  await Promise.all(
    ['names', 'config', 'instances'].map((kind) => queries.invalidateQueries({ queryKey: [kind] })),
  );
}
