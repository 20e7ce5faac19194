import { allows, type Scope } from '@conclave/center-api';
import { type AuditRow, parseRef } from '@conclave/config-model';
import { type Principal } from '../access/principal.js';
import { type Deletions } from '../store/tombstones.js';

/** What an audit entry is about. An absent name means that the entry is not limited to one. */
export interface AuditPlace extends Scope {
  readonly release?: bigint;
}

/** Entries without an app are for root, except for these. So a new kind of entry is hidden by default. */
export const restoreAction = 'restored';
export const envActionPrefix = 'env-';

/** A deleted environment has no page, so the audit log of every environment shows these actions. */
export const envRemovalActions = ['env-deleted', 'env-restored', 'env-purge-suspended', 'env-purged'];

/** One place for each namespace of the entry, or a single place if it has none. */
export function placesOf({ env, app, namespace, releases, drafts = [] }: AuditRow): readonly AuditPlace[] {
  const places: AuditPlace[] = [
    ...[...(releases ?? [])].map(([name, release]) => ({ env, ...parseRef(name), release })),
    ...drafts.map((name) => ({ env, ...parseRef(name) })),
  ];
  // A trial of a shared namespace also concerns the app whose instance runs it.
  const isCovered = places.some((place) => app === undefined || place.app === app);
  return isCovered ? places : [...places, { env, app, namespace }];
}

/** True when the principal's roles covered the place at that time, and not only a later owner of its name. */
export function couldView(principal: Principal, place: Scope, at: number, deletions: Deletions): boolean {
  const grants = principal.grants.filter((grant) => at > deletions.lastPurge(grant));
  return allows(grants, 'viewer', place);
}

/** `index/index-scope.ts` has the same rule in SQL. */
export function canRead(principal: Principal, row: AuditRow, deletions: Deletions): boolean {
  const isShared = row.action === restoreAction || row.action.startsWith(envActionPrefix);
  return (
    principal.isAdministrator ||
    placesOf(row).some(
      (place) => (place.app !== undefined || isShared) && couldView(principal, place, row.at, deletions),
    )
  );
}
