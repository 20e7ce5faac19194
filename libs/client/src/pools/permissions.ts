import { VerificationError } from '../config/resources/resource-builder.js';

export interface Table {
  /** The schema in PostgreSQL, and the database in MySQL. Default: that of the connection. */
  readonly schema?: string | undefined;
  readonly name: string;
  readonly isView: boolean;
  /** A fencing gate deletes no rows, and its table can be in another database. */
  readonly isGate?: boolean;
  /** The columns that the application reads, and those that it can write. */
  readonly columns: readonly string[];
  readonly writable: readonly string[];
}

const writes = ['INSERT', 'UPDATE', 'DELETE'] as const;
const statements = ['SELECT', ...writes] as const;

export interface Permission {
  readonly table: string;
  readonly action: (typeof statements)[number] | 'sequence usage' | 'the same schema';
  /** A column, sequence or schema. Two logins can have the same action for different parts. */
  readonly part: string;
}

export type Permissions = readonly Permission[];

/** A new login cannot do the work of the old one. */
export class MissingPermissionsError extends VerificationError {
  override readonly name = 'MissingPermissionsError';
  /** Reports have an error's code, but never its message. */
  readonly code: string;

  constructor(missing: readonly string[]) {
    const text = shortList(missing);
    super(`the new login lacks ${text}; grant that, or pass your own verify`);
    this.code = `lacks ${text}`;
  }
}

export function shortList(items: readonly string[]): string {
  return items.slice(0, 3).join('; ') + (items.length > 3 ? `; and ${items.length - 3} more` : '');
}

export function labelOf({ schema, name }: Table): string {
  return schema === undefined ? name : `${schema}.${name}`;
}

/** Describes what the new login has lost, as in `INSERT, DELETE on orders`. */
export function lostPermissions(before: Permissions, after: Permissions): readonly string[] {
  const keyOf = ({ table, action, part }: Permission): string => JSON.stringify([table, action, part]);
  const kept = new Set(after.map(keyOf));
  const usable = tablesWith(before, statements);
  return described(before.filter((each) => usable.has(each.table) && !kept.has(keyOf(each))));
}

/** @throws MissingPermissionsError if the new login has lost a whole table, or every write that this process may need. */
export function checkUsable(before: Permissions, after: Permissions, hasWritten: boolean): void {
  const needsWrites = hasWritten && tablesWith(before, writes).size > 0;
  const missing = missingAccess([...tablesWith(before, statements)], after, needsWrites);
  if (missing.length > 0) throw new MissingPermissionsError(missing);
}

/** What is evidently missing when there is no login to compare with. */
export function unmetNeeds(tables: readonly Table[], permissions: Permissions): readonly string[] {
  const own = tables.filter(({ isGate }) => isGate !== true);
  return missingAccess(
    own.map(labelOf),
    permissions,
    own.some(({ isView }) => !isView),
  );
}

function missingAccess(
  tables: readonly string[],
  permissions: Permissions,
  needsWrites: boolean,
): readonly string[] {
  const usable = tablesWith(permissions, statements);
  const closed = tables.filter((table) => !usable.has(table));
  if (closed.length > 0) return closed.map((table) => `any access to table ${table}`);
  return needsWrites && tablesWith(permissions, writes).size === 0 ? ['any write access'] : [];
}

function tablesWith(permissions: Permissions, actions: readonly Permission['action'][]): ReadonlySet<string> {
  return new Set(permissions.filter(({ action }) => actions.includes(action)).map(({ table }) => table));
}

function described(permissions: Permissions): readonly string[] {
  const byTable = new Map<string, Set<string>>();
  for (const { table, action } of permissions)
    byTable.set(table, (byTable.get(table) ?? new Set()).add(action));
  return [...byTable].map(([table, actions]) => `${[...actions].join(', ')} on ${table}`);
}
