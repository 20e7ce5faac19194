import { type Query } from './pool-driver.js';
import { type RowSecurity } from './row-security.js';

const userSchemas = `SELECT oid FROM pg_namespace WHERE nspname !~ '^(pg_|information_schema$)'`;

/** Every table that the login can use, with the policies that apply to it. They are null without row security. */
const tablesSql = `
WITH policies AS (
  SELECT polrelid,
    concat_ws(' ', polcmd, polpermissive, pg_get_expr(polqual, polrelid), 'check', pg_get_expr(polwithcheck, polrelid)) AS source
  FROM pg_policy
  WHERE EXISTS (SELECT FROM unnest(polroles) AS r WHERE CASE WHEN r = 0 THEN true ELSE pg_has_role(r, 'USAGE') END)
)
SELECT concat(CASE WHEN NOT pg_table_is_visible(c.oid) THEN relnamespace::regnamespace || '.' END, relname) AS name,
  CASE WHEN row_security_active(c.oid) THEN coalesce(sources, '') END AS policies
FROM pg_class c
LEFT JOIN (SELECT polrelid, string_agg(source, '; ' ORDER BY source COLLATE "C") AS sources FROM policies GROUP BY 1) p
  ON polrelid = c.oid
WHERE relkind IN ('r', 'p') AND relnamespace IN (${userSchemas})
  AND has_schema_privilege(relnamespace, 'USAGE') AND has_any_column_privilege(c.oid, 'SELECT, INSERT, UPDATE')
ORDER BY 1`;

const definitionsSql = `
SELECT pg_get_functiondef(oid) AS source FROM pg_proc
WHERE prokind = 'f' AND lower(proname) = ANY ($1) AND pronamespace IN (${userSchemas})
UNION ALL
SELECT pg_get_viewdef(oid) FROM pg_class
WHERE relkind = 'v' AND lower(relname) = ANY ($1) AND relnamespace IN (${userSchemas})`;

/** A setting that an earlier transaction of a pooled connection has used is empty instead of null. */
const inputsSql = `
SELECT CASE WHEN $1 THEN current_user END AS role, CASE WHEN $2 THEN session_user END AS login,
  ARRAY(SELECT coalesce(current_setting(name, true), '') FROM unnest($3::text[]) AS name ORDER BY name) AS settings`;

const readsRole = /(?<![."'])\b(?:current_user|current_role|user|pg_has_role|has_\w+_privilege)\b/i;
const readsLogin = /\b(?:session_user|system_user)\b/i;
const settingNames = /(?<=current_setting\s*\(\s*')[^']+/gi;

/** It reads only the catalog. One recursive statement would take seconds, because PostgreSQL would compile it. */
export async function pgRowSecurity(query: Query): Promise<RowSecurity> {
  const tables = await query<{ readonly name: string; readonly policies: string | null }>(tablesSql);
  const summaries = new Map<string | null, string>();
  for (const policies of new Set(tables.flatMap((table) => table.policies ?? [])))
    summaries.set(policies, JSON.stringify([policies, await inputsOf(query, policies)]));
  return new Map(tables.map(({ name, policies }) => [name, summaries.get(policies) ?? null]));
}

/** The user names and settings with which the same policies can select other rows for another login. */
async function inputsOf(query: Query, policies: string): Promise<unknown> {
  const source = await withDefinitions(query, policies, new Set());
  return query(inputsSql, [
    readsRole.test(source),
    readsLogin.test(source),
    source.match(settingNames) ?? [],
  ]);
}

/** Appends the functions and views that a definition may use, directly or indirectly. */
async function withDefinitions(query: Query, source: string, seen: Set<string>): Promise<string> {
  const names = [...new Set(source.toLowerCase().match(/[\p{L}\d_]+/gu))].filter((name) => !seen.has(name));
  if (names.length === 0) return source;
  for (const name of names) seen.add(name);
  const used = await query<{ readonly source: string }>(definitionsSql, [names]);
  return `${source}\n${await withDefinitions(query, used.map((each) => each.source).join('\n'), seen)}`;
}
