import { type Grant } from '@conclave/center-api';
import { encodeNumber, type Place as Names } from '@conclave/config-model';
import { type Principal } from '../../platform/access/principal.js';
import { envActionPrefix, restoreAction } from '../../platform/audit-log/audit-readers.js';
import { type Deletions } from '../../platform/store/tombstones.js';
import { storable } from './indexed-rows.js';

/** A condition with its parameters. */
export type Condition = readonly [sql: string, parameters: Readonly<Record<string, string>>];

type Place = Pick<Grant, 'env' | 'app' | 'namespace'>;

const columns = ['env', 'app', 'namespace'] as const;

/** Matches the rows of a table that lie in one of the places. An empty column matches every place. */
export function withinPlaces(
  table: string,
  places: readonly Place[],
  also: (place: Place) => string = () => '1 = 1',
): Condition {
  const parameters: Record<string, string> = {};
  const terms = places.map((place, at) => {
    const named = columns.filter((column) => place[column] !== '*');
    for (const column of named) parameters[`${column}${at}`] = storable(place[column]);
    return [also(place), ...named.map((column) => `${table}.${column} IN (:${column}${at}, '')`)].join(
      ' AND ',
    );
  });
  return [anyOf(terms), parameters];
}

/** Matches the rows that lie in none of the deleted objects. */
export function outside(table: string, deleted: readonly Names[]): Condition {
  const parameters: Record<string, string> = {};
  const terms = deleted.map((object, at) => {
    const named = columns.filter((column) => object[column] !== undefined);
    for (const column of named) parameters[`deleted_${column}${at}`] = storable(object[column]!);
    return named.map((column) => `${table}.${column} = :deleted_${column}${at}`).join(' AND ');
  });
  return [`NOT ${anyOf(terms)}`, parameters];
}

/** The rule of `canRead` in `audit-log/audit-readers.ts`. */
export function readableAudit(table: string, principal: Principal, deletions: Deletions): Condition {
  if (principal.isAdministrator) return ['1 = 1', {}];
  const [within, parameters] = withinPlaces(
    table,
    principal.grants,
    (grant) => `${table}.entry >= '${encodeNumber(BigInt(deletions.lastPurge(grant) + 1))}'`,
  );
  const shared = `${table}.action = '${restoreAction}' OR ${table}.action LIKE '${envActionPrefix}%'`;
  return [`(${table}.app <> '' OR ${shared}) AND ${within}`, parameters];
}

/** A balanced tree, because SQLite limits the depth of an expression to 1,000. */
function anyOf(terms: readonly string[]): string {
  if (terms.length <= 1) return `(${terms[0] ?? '1 = 0'})`;
  const half = terms.length >> 1;
  return `(${anyOf(terms.slice(0, half))} OR ${anyOf(terms.slice(half))})`;
}
