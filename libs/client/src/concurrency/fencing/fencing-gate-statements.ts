import { InvalidArgumentError } from '../../base/errors.js';

export type SqlDialect = 'postgres' | 'sqlite' | 'mysql';

export const defaultTable = 'conclave_fence';

/**
 * A text type that compares byte by byte. The padded tokens must sort like numbers, whatever the collation of
 * the database.
 */
const textTypes: Readonly<Record<SqlDialect, string>> = {
  postgres: 'varchar(20) COLLATE "C"',
  sqlite: 'TEXT COLLATE BINARY',
  mysql: 'varchar(20) CHARACTER SET ascii COLLATE ascii_bin',
};

const nameTypes: Readonly<Record<SqlDialect, string>> = {
  postgres: 'varchar(500)',
  sqlite: 'TEXT',
  mysql: 'varchar(500) CHARACTER SET utf8mb4 COLLATE utf8mb4_bin',
};

/**
 * Returns the SQL statement that creates the table of a fencing gate. Tokens are stored as strings, because drivers
 * return 64-bit integers as imprecise numbers.
 *
 * @throws InvalidArgumentError when the table name is not a plain SQL identifier.
 */
export function fencingTableSql(dialect: SqlDialect, table: string = defaultTable): string {
  const text = textTypes[dialect];
  return (
    `CREATE TABLE IF NOT EXISTS ${tableName(table)} ` +
    `(resource ${nameTypes[dialect]} NOT NULL PRIMARY KEY, cluster_id ${text} NOT NULL, token ${text} NOT NULL)`
  );
}

/** One row of the table of a gate. */
export interface GateRow {
  readonly resource: string;
  readonly cluster: string;
  readonly token: string;
}

/** A statement, and a function that gives its parameters in order. */
export interface GateStatement {
  readonly sql: string;
  parameters(row: GateRow): string[];
}

export interface GateStatements {
  /** Write the row, and raise its token if the new one is higher. The last statement may return the row. */
  readonly raise: readonly GateStatement[];
  readonly read: GateStatement;
  /** Write the row with this cluster and token, unless it already names this cluster. */
  readonly adopt: readonly GateStatement[];
}

const columns = '(resource, cluster_id, token) VALUES (:resource, :cluster, :token)';

/**
 * Statements for each dialect. The first one locks the row for writing at once. With a shared lock that is
 * raised later, two writers would deadlock (MySQL's INSERT IGNORE takes such a lock). In PostgreSQL an upsert
 * also avoids scanning a small table, which under SERIALIZABLE would conflict with writers of other
 * resources. SQLite allows one writer, which this transaction becomes with its first statement. Versions of
 * SQLite before 3.24 have no upsert.
 */
const templates: Readonly<Record<SqlDialect, (table: string) => Record<keyof GateStatements, string[]>>> = {
  postgres: (table) => ({
    raise: [
      `INSERT INTO ${table} AS seen ${columns} ON CONFLICT (resource) DO UPDATE SET token = CASE ` +
        'WHEN seen.cluster_id = excluded.cluster_id AND seen.token < excluded.token THEN excluded.token ' +
        'ELSE seen.token END RETURNING cluster_id, token',
    ],
    read: [`SELECT cluster_id, token FROM ${table} WHERE resource = :resource FOR UPDATE`],
    adopt: [
      `INSERT INTO ${table} AS seen ${columns} ON CONFLICT (resource) DO UPDATE SET token = CASE ` +
        'WHEN seen.cluster_id = excluded.cluster_id THEN seen.token ELSE excluded.token END, ' +
        'cluster_id = excluded.cluster_id',
    ],
  }),
  mysql: (table) => ({
    raise: [
      `INSERT INTO ${table} ${columns} ON DUPLICATE KEY UPDATE ` +
        'token = IF(cluster_id = :cluster AND token < :token, :token, token)',
    ],
    read: [`SELECT cluster_id, token FROM ${table} WHERE resource = :resource FOR UPDATE`],
    // MySQL assigns from left to right, so the token is decided while the old cluster id is still in the row.
    adopt: [
      `INSERT INTO ${table} ${columns} ON DUPLICATE KEY UPDATE ` +
        'token = IF(cluster_id = :cluster, token, :token), cluster_id = :cluster',
    ],
  }),
  sqlite: (table) => ({
    raise: [
      `INSERT OR IGNORE INTO ${table} ${columns}`,
      `UPDATE ${table} SET token = :token WHERE resource = :resource AND cluster_id = :cluster AND token < :token`,
    ],
    read: [`SELECT cluster_id, token FROM ${table} WHERE resource = :resource`],
    adopt: [
      `INSERT OR IGNORE INTO ${table} ${columns}`,
      `UPDATE ${table} SET cluster_id = :cluster, token = :token WHERE resource = :resource AND cluster_id <> :cluster`,
    ],
  }),
};

/** @throws InvalidArgumentError for a table that is no plain name. */
export function gateStatements(dialect: SqlDialect, table: string = defaultTable): GateStatements {
  const { raise, read, adopt } = templates[dialect](tableName(table));
  const bound = (sql: string): GateStatement => boundStatement(dialect, sql);
  return { raise: raise.map(bound), read: bound(read.join()), adopt: adopt.map(bound) };
}

/** Replaces named parameters by positional ones: `$1`, `$2` for postgres, `?` for the others. */
function boundStatement(dialect: SqlDialect, template: string): GateStatement {
  const names: (keyof GateRow)[] = [];
  const sql = template.replaceAll(/:(resource|cluster|token)\b/g, (_, name: keyof GateRow) => {
    names.push(name);
    return dialect === 'postgres' ? `$${names.length}` : '?';
  });
  return { sql, parameters: (row) => names.map((name) => row[name]) };
}

/**
 * Checks the name of the table. Names cannot be parameters of a statement, so only plain ones are accepted.
 */
function tableName(table: string): string {
  if (/^[A-Za-z_]\w*(\.[A-Za-z_]\w*)?$/.test(table)) return table;
  throw new InvalidArgumentError(
    `table: '${table}' is not a plain name; use letters, digits, _ and one dot for a schema`,
  );
}
