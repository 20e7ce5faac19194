import { VerificationError } from '../config/resources/resource-builder.js';

export interface Table {
  /** The schema in PostgreSQL, and the database in MySQL. Default: that of the connection. */
  readonly schema?: string | undefined;
  readonly name: string;
  readonly isView: boolean;
  /** The columns that the application reads, and those that it can write. */
  readonly columns: readonly string[];
  readonly writable: readonly string[];
}

const writes = ['INSERT', 'UPDATE', 'DELETE'] as const;
const statements = ['SELECT', ...writes] as const;

export interface Permission {
  readonly table: string;
  readonly action: (typeof statements)[number] | 'sequence usage' | 'row access';
  /** A column, sequence or row security policy. Two logins can have the same action for different parts. */
  readonly part: string;
}

export type Permissions = readonly Permission[];

/** A new login cannot do the work of the old one. */
export class MissingPermissionsError extends VerificationError {
  override readonly name = 'MissingPermissionsError';
  /** Reports have an error's code, but never its message. */
  readonly code: string;

  constructor(missing: readonly string[]) {
    const text =
      missing.slice(0, 3).join('; ') + (missing.length > 3 ? `; and ${missing.length - 3} more` : '');
    super(`the new login lacks ${text}; grant that, or pass your own verify`);
    this.code = `lacks ${text}`;
  }
}

export function labelOf({ schema, name }: Table): string {
  return schema === undefined ? name : `${schema}.${name}`;
}

/**
 * Describes what the new login has lost, as in `INSERT, DELETE on orders`.
 *
 * @throws MissingPermissionsError if it has lost a whole table, or every write that this process may need.
 */
export function lostPermissions(
  before: Permissions,
  after: Permissions,
  hasWritten: boolean,
): readonly string[] {
  const keyOf = ({ table, action, part }: Permission): string => JSON.stringify([table, action, part]);
  const kept = new Set(after.map(keyOf));
  const lost = before.filter((each) => !kept.has(keyOf(each)));
  const usable = tablesWith(after, statements);
  const closed = [...tablesWith(before, statements)].filter((table) => !usable.has(table));
  if (closed.length > 0)
    throw new MissingPermissionsError(closed.map((table) => `any access to table ${table}`));
  if (hasWritten && tablesWith(before, writes).size > 0 && tablesWith(after, writes).size === 0)
    throw new MissingPermissionsError(['any write access']);
  return described(lost);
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
