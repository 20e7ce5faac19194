import { labelOf, type Permission, type Permissions, type Table } from './permissions.js';
import { type Query } from './pool-driver.js';

/**
 * It reads only the catalog, so it takes no lock on a table. The tables are joined by name, because `to_regclass` fails
 * for a schema that the user cannot use.
 */
const sql = `
WITH tables AS (
  SELECT wanted.label, wanted.columns::jsonb AS columns, c.oid, n.nspname
  FROM unnest($1::text[], $2::text[], $3::text[], $4::text[]) AS wanted (label, schema, name, columns)
  JOIN pg_class c ON c.relname = wanted.name
  JOIN pg_namespace n ON n.oid = c.relnamespace
  WHERE has_schema_privilege(n.oid, 'USAGE')
    AND CASE WHEN wanted.schema IS NULL THEN pg_table_is_visible(c.oid) ELSE n.nspname = wanted.schema END
), actions (rank, action) AS (
  SELECT * FROM (VALUES (1, 'SELECT'), (2, 'INSERT'), (3, 'UPDATE'), (4, 'DELETE')) AS a (rank, action)
  WHERE action = 'SELECT' OR current_setting('transaction_read_only') = 'off'
)
SELECT label AS "table", rank, action, a.attname::text AS part
FROM tables t CROSS JOIN actions
JOIN pg_attribute a ON a.attrelid = t.oid AND a.attnum > 0 AND t.columns ? a.attname::text
WHERE CASE WHEN action = 'DELETE' THEN has_table_privilege(t.oid, action)
  ELSE has_column_privilege(t.oid, a.attnum, action) END
UNION ALL
SELECT label, 5, 'sequence usage', s.relname::text
FROM tables t
JOIN pg_attrdef d ON d.adrelid = t.oid
JOIN pg_depend e ON e.classid = 'pg_attrdef'::regclass AND e.objid = d.oid AND e.refclassid = 'pg_class'::regclass
JOIN pg_class s ON s.oid = e.refobjid
WHERE CASE WHEN s.relkind = 'S' THEN has_sequence_privilege(s.oid, 'USAGE, UPDATE') END
UNION ALL
SELECT label, 6, 'the same schema', nspname::text FROM tables
ORDER BY 1, 2`;

/** The permissions of a connection's user. Another search path can lead to another table of the same name. */
export function pgPermissions(query: Query, tables: readonly Table[]): Promise<Permissions> {
  return query<Permission>(sql, [
    tables.map(labelOf),
    tables.map(({ schema }) => schema ?? null),
    tables.map(({ name }) => name),
    tables.map(({ columns }) => JSON.stringify(columns)),
  ]);
}
