import { instancesPrefix } from '../keyspace/keys.js';
import { encodeSegment } from '../keyspace/names.js';
import { type VariableOptions } from '../output/variables.js';
import { RowReader, rowVersion } from '../rows/row-reader.js';
import { type ConfigValue, isList, isTree } from '../value.js';

export type DeclaredType = 'string' | 'number' | 'boolean' | 'array' | 'object';

/** A path that a config class reads, including everything below it. */
export interface DeclaredKey {
  /** The segment `*` matches any list index or member. */
  readonly path: string;
  /** Absent when it is unknown, or when a parser converts the value. */
  readonly type?: DeclaredType;
  /** Absent for secrets, large values and values from environment variables. */
  readonly default?: ConfigValue;
  readonly secret?: boolean;
}

/** The keys that a reader gets only at a restart. */
export interface RestartRules {
  /** Each includes everything below it. `*` matches every key. */
  readonly paths: readonly string[];
  /** The variables that are set when the process starts. */
  readonly variables?: VariableOptions | undefined;
  /** Those of them that change at once. */
  readonly liveVariables?: readonly string[] | undefined;
}

export interface DeclaredNamespace {
  readonly keys: readonly DeclaredKey[];
  /** True when the application may read other keys too. */
  readonly isOpen: boolean;
  /** Set when it gets other keys only as variables: the rules that permit them. */
  readonly variables?: readonly VariableOptions[];
  /** Absent in rows stored by 0.4.0 or earlier. */
  readonly restart?: RestartRules | undefined;
}

/** What one build of an app reads. Instances write it, so readers must not trust it. */
export interface DeclaredRow {
  /** The instance's time in Unix milliseconds. */
  readonly reportedAt: number;
  /** Keyed by `app/namespace`. */
  readonly namespaces: ReadonlyMap<string, DeclaredNamespace>;
}

/** Lengths of JSON text in UTF-16 code units, and the number of rules for variables. */
export const declaredLimits = { row: 128 * 1024, path: 256, default: 256, variables: 10 } as const;

const types: readonly DeclaredType[] = ['string', 'number', 'boolean', 'array', 'object'];

export function declaredPrefix(env: string, app: string): string {
  return `${instancesPrefix(env, app)}_declared/`;
}

export function declaredRowKey(env: string, app: string, build: string): string {
  return declaredPrefix(env, app) + encodeSegment(build, 'build');
}

export function encodeDeclared({ reportedAt, namespaces }: DeclaredRow): string {
  return JSON.stringify({ version: rowVersion, reportedAt, namespaces: Object.fromEntries(namespaces) });
}

/** Ignores unknown fields and types. @throws ConfigModelError `invalid-row`, `newer-format`. */
export function decodeDeclared(text: string): DeclaredRow {
  const row = RowReader.open(text.length > declaredLimits.row ? '' : text, 'the declared keys');
  const namespaces = Object.entries(row.object('namespaces')).map(([name, value]) => {
    const { keys, isOpen, variables = null, restart = null } = isTree(value) ? value : {};
    if (!Array.isArray(keys)) throw row.wrong('namespaces', 'an object with lists of keys');
    const read = (keys as readonly ConfigValue[]).map((key) => readKey(row, key));
    return [
      name,
      { keys: read, isOpen: isOpen === true, ...readVariables(variables), ...readRestart(restart) },
    ] as const;
  });
  return { reportedAt: row.integer('reportedAt'), namespaces: new Map(namespaces) };
}

/** Without usable rules, every key may be read. */
function readVariables(list: ConfigValue): Pick<DeclaredNamespace, 'variables'> {
  if (!isList(list) || list.length === 0 || list.length > declaredLimits.variables) return {};
  const variables = list.map((rule): VariableOptions => {
    const { prefix, only = null, keepsNames } = isTree(rule) ? rule : {};
    return {
      ...(typeof prefix === 'string' && { prefix: prefix.slice(0, declaredLimits.path) }),
      ...(isList(only) && { only: only.filter((name) => typeof name === 'string') }),
      ...(keepsNames === true && { keepsNames }),
    };
  });
  return { variables };
}

function readRestart(rules: ConfigValue): Pick<DeclaredNamespace, 'restart'> {
  const { paths = null, variables, liveVariables = null } = isTree(rules) ? rules : {};
  if (!isList(paths)) return {};
  return {
    restart: {
      paths: paths.filter((path) => typeof path === 'string'),
      ...(variables !== undefined && { variables: readVariables([variables]).variables?.[0] }),
      ...(isList(liveVariables) && {
        liveVariables: liveVariables.filter((name) => typeof name === 'string'),
      }),
    },
  };
}

function readKey(row: RowReader, value: ConfigValue): DeclaredKey {
  const { path, type: named, default: initial, secret } = isTree(value) ? value : {};
  if (typeof path !== 'string' || path.length > declaredLimits.path) {
    throw row.wrong(
      'namespaces',
      `an object whose keys have paths of at most ${declaredLimits.path} characters`,
    );
  }
  const type = types.find((known) => known === named);
  const key = { path, ...(type && { type }) };
  if (secret === true) return { ...key, secret };
  return isReportable(initial) ? { ...key, default: initial } : key;
}

/** True for a small value that JSON represents without loss. */
export function isReportable(value: unknown): value is ConfigValue {
  const isData = (one: unknown, depth: number): boolean => {
    if (typeof one !== 'object') return ['string', 'boolean'].includes(typeof one) || Number.isFinite(one);
    if (one === null) return true;
    const isPlain = Array.isArray(one) || Object.getPrototypeOf(one) === Object.prototype;
    return isPlain && depth < 4 && Object.values(one).every((member) => isData(member, depth + 1));
  };
  return isData(value, 0) && JSON.stringify(value).length <= declaredLimits.default;
}
