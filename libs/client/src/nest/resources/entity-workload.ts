import { type ModulesContainer } from '@nestjs/core';
import { fencingTables } from '../../base/fencing-tables.js';
import { labelOf, type Permissions, type Table } from '../../pools/permissions.js';
import { type Query } from '../../pools/pool-driver.js';
import { type Workload } from '../../pools/pool-resource.js';

interface EntityColumn {
  readonly databaseName: string;
  readonly isVirtualProperty?: boolean;
  readonly asExpression?: string;
}

/** The part of a `DataSource` that is used here. It is the same for TypeORM 0.3 and 1. */
interface DataSource {
  readonly options?: { readonly driver?: unknown };
  readonly driver: { database?: string | undefined };
  readonly entityMetadatas: readonly {
    readonly tableName: string;
    readonly tableType: string;
    readonly schema?: string;
    readonly database?: string;
    readonly columns: readonly EntityColumn[];
  }[];
}

export interface Dialect {
  /** The property of an entity that qualifies its table. */
  readonly qualifier: 'schema' | 'database';
  /** The name under which the database stores an identifier without quotes. */
  readonly unquoted: (name: string) => string;
  readonly permissions: (query: Query, tables: readonly Table[]) => Promise<Permissions>;
}

const write = /^(?:\s|\/\*(?:[^*]|\*(?!\/))*\*\/|--[^\n]*\n)*(?:INSERT|UPDATE|DELETE|REPLACE|MERGE)\b/i;
const writeAfterWith = /^\s*WITH\b.*[()]\s*(?:INSERT|UPDATE|DELETE|MERGE)\s/is;

/** What a data source does with its login: the tables of its entities, and whether it has written. */
export class EntityWorkload implements Workload<object> {
  private readonly observed = new WeakSet<object>();
  private isWriter = false;

  /** @param driver returns the option by which the data source is recognized. */
  constructor(
    private readonly modules: ModulesContainer,
    private readonly dialect: Dialect,
    private readonly driver: () => object,
  ) {}

  tables(): readonly Table[] {
    const entities = this.entityTables();
    const known = new Set(entities.map(labelOf));
    const gates = [...fencingTables].map((name) => gateTable(this.dialect.unquoted(name)));
    return entities.length === 0 ? [] : [...entities, ...gates.filter((gate) => !known.has(labelOf(gate)))];
  }

  async permissions(query: Query, tables: readonly Table[]): Promise<Permissions> {
    const gates = new Set(tables.filter(({ isGate }) => isGate).map(labelOf));
    const all = await this.dialect.permissions(query, tables);
    return all.filter(({ table, action }) => action !== 'DELETE' || !gates.has(table));
  }

  hasWritten(): boolean {
    return this.isWriter;
  }

  /** A subscriber of TypeORM would miss the statements of those who share its pool. */
  onLend(connection: object): void {
    if (this.isWriter || this.observed.has(connection)) return;
    this.observed.add(connection);
    for (const name of ['query', 'execute']) {
      const method: unknown = Reflect.get(connection, name);
      if (typeof method !== 'function') continue;
      Reflect.set(connection, name, (...args: unknown[]): unknown => {
        this.isWriter ||= isWrite(args[0]);
        return Reflect.apply(method, connection, args);
      });
    }
  }

  /** TypeORM looks for tables, such as that of its migrations, in the database that it found at the start. */
  onSwitch({ db }: { readonly db: string | null }): void {
    const source = this.dataSource();
    if (source !== undefined && db !== null) source.driver.database = db;
  }

  /** The entities of one table, as with inheritance, each have some of its columns. */
  private entityTables(): readonly Table[] {
    const tables = new Map<string, Table>();
    for (const entity of this.dataSource()?.entityMetadatas ?? []) {
      const stored = entity.columns.filter(({ isVirtualProperty }) => isVirtualProperty !== true);
      const id = { schema: entity[this.dialect.qualifier], name: entity.tableName };
      const table = { ...id, isView: entity.tableType === 'view', columns: [], writable: [] };
      const known = tables.get(labelOf(table)) ?? table;
      tables.set(labelOf(table), {
        ...table,
        columns: withNames(known.columns, stored),
        writable: withNames(
          known.writable,
          stored.filter(({ asExpression }) => asExpression === undefined),
        ),
      });
    }
    return [...tables.values()];
  }

  /** Undefined until it has started. It depends on the options that this belongs to, so it cannot be injected. */
  private dataSource(): DataSource | undefined {
    return [...this.modules.values()]
      .flatMap(({ providers }) => [...providers.values()])
      .filter(({ name }) => typeof name === 'string' && name.endsWith('DataSource'))
      .map(({ instance }) => instance as DataSource | undefined)
      .find((source) => source?.options?.driver === this.driver());
  }
}

function gateTable(qualified: string): Table {
  const [name = '', schema] = qualified.split('.').reverse();
  const columns = ['resource', 'cluster_id', 'token'];
  return { schema, name, isView: false, isGate: true, columns, writable: columns };
}

function withNames(names: readonly string[], columns: readonly EntityColumn[]): readonly string[] {
  return [...new Set([...names, ...columns.map(({ databaseName }) => databaseName)])];
}

function isWrite(statement: unknown): boolean {
  const { text, sql = text } = (statement ?? {}) as { readonly text?: unknown; readonly sql?: unknown };
  const given = typeof statement === 'string' ? statement : sql;
  return typeof given === 'string' && (write.test(given) || writeAfterWith.test(given));
}
