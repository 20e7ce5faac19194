import { Buffer } from 'node:buffer';
import { labelOf, type Permission, type Permissions, type Table } from './permissions.js';
import { type Query } from './pool-driver.js';

/** The user cannot use the table in this way, the table does not exist, or the server is read-only. */
const tableErrors: readonly unknown[] = [1044, 1049, 1142, 1146, 1290, 1792, 1836];
/** The user cannot use one of the columns, it does not exist, or it is generated. */
const columnErrors: readonly unknown[] = [1054, 1143, 1906, 3105];

type Statement = (columns: readonly string[]) => string;

/**
 * The permissions of a connection's user. The catalog lacks those of roles, so the server checks statements instead,
 * which it only explains or which select no row.
 */
export async function mysqlPermissions(query: Query, tables: readonly Table[]): Promise<Permissions> {
  const permissions: Permission[] = [];
  for (const table of tables) {
    for (const [action, parts, statement] of statementsOf(table)) {
      const permitted = await permittedParts(query, parts, statement);
      permissions.push(...permitted.map((part) => ({ table: labelOf(table), action, part })));
    }
    for (const part of await usableSequences(query, table))
      permissions.push({ table: labelOf(table), action: 'sequence usage', part });
  }
  return permissions;
}

function statementsOf({
  schema,
  name,
  isView,
  columns,
  writable,
}: Table): readonly (readonly [Permission['action'], readonly string[], Statement])[] {
  const table = [schema ?? [], name].flat().map(quoted).join('.');
  const list = (parts: readonly string[], suffix = ''): string =>
    parts.map((each) => quoted(each) + suffix).join();
  const select = [
    'SELECT',
    columns,
    (parts: readonly string[]) => `SELECT ${list(parts)} FROM ${table} LIMIT 0`,
  ] as const;
  if (isView) return [select];
  return [
    select,
    [
      'INSERT',
      writable,
      (parts) => `EXPLAIN INSERT INTO ${table} (${list(parts)}) VALUES (${parts.map(() => 'NULL').join()})`,
    ],
    ['UPDATE', writable, (parts) => `EXPLAIN UPDATE ${table} SET ${list(parts, ' = NULL')} WHERE FALSE`],
    ['DELETE', [''], () => `EXPLAIN DELETE FROM ${table} WHERE FALSE`],
  ];
}

/** Rejects with any error that does not show a missing permission. */
async function permittedParts(
  query: Query,
  parts: readonly string[],
  statement: Statement,
): Promise<readonly string[]> {
  try {
    if (parts.length > 0) await query(statement(parts));
    return parts;
  } catch (error) {
    const { errno } = error as { readonly errno?: unknown };
    if (tableErrors.includes(errno)) return [];
    if (!columnErrors.includes(errno)) throw error;
  }
  const permitted: string[] = [];
  if (parts.length > 1)
    for (const part of parts) permitted.push(...(await permittedParts(query, [part], statement)));
  return permitted;
}

/**
 * The columns whose sequence is usable. MariaDB quotes a sequence with its database, which can differ between two
 * logins. MySQL has no sequences.
 */
async function usableSequences(query: Query, { schema, name }: Table): Promise<readonly string[]> {
  const defaults = await query<{ readonly part: string; readonly value: unknown }>(
    `SELECT column_name AS part, column_default AS value FROM information_schema.columns
     WHERE table_schema = COALESCE(${literal(schema)}, DATABASE()) AND table_name = ${literal(name)}`,
  );
  const usable: string[] = [];
  for (const { part, value } of defaults) {
    const sequence = /^nextval\((`(?:[^`]|``)+`\.`(?:[^`]|``)+`)\)$/.exec(String(value))?.[1];
    if (sequence === undefined) continue;
    usable.push(...(await permittedParts(query, [part], () => `EXPLAIN SELECT NEXTVAL(${sequence})`)));
  }
  return usable;
}

function quoted(identifier: string): string {
  return `\`${identifier.replaceAll('`', '``')}\``;
}

/** An application's `queryFormat` can give placeholders another syntax, and a hexadecimal string needs none. */
function literal(text: string | undefined): string {
  return text === undefined ? 'NULL' : `_utf8mb4 X'${Buffer.from(text).toString('hex')}'`;
}
