import { AsyncLocalStorage } from 'node:async_hooks';
import { DeadlockError, InvalidArgumentError } from '../../base/errors.js';
import { fencingTables } from '../../base/fencing-tables.js';
import { defaultTable, fencingTableSql, type SqlDialect } from './fencing-gate-statements.js';
import { type FencingGate } from './fencing-gate.js';
import { sqlFencingGate, type SqlTransaction } from './sql-fencing-gate.js';
import { checkOptionNames, namesOf } from '../../base/unknown-options.js';

/** The part of TypeORM's EntityManager that the gate uses. */
export interface TypeOrmManager {
  // TypeORM's own signature: of unknown parameters its EntityManager would not be one.
  // eslint-disable-next-line @typescript-eslint/no-explicit-any
  query(sql: string, parameters?: any[]): Promise<any>;
}

/** The part of TypeORM's DataSource that the gate uses. It is the same in TypeORM 0.3 and 1. */
export interface TypeOrmDataSource<Manager extends TypeOrmManager> {
  readonly options: { readonly type: string };
  readonly manager: Manager;
  transaction<T>(run: (manager: Manager) => Promise<T>): Promise<T>;
}

/** The part of an EntityManager that a gate uses when it joins a transaction. */
export interface TypeOrmTransactionManager<Manager extends TypeOrmManager> {
  readonly queryRunner?: { readonly isTransactionActive: boolean };
  transaction<T>(run: (manager: Manager) => Promise<T>): Promise<T>;
}

/** The part of TypeORM's QueryRunner that the migration uses. */
export interface TypeOrmQueryRunner {
  /** TypeORM 1 has `dataSource`, TypeORM 0.3 has `connection`. */
  readonly dataSource?: { readonly options: { readonly type: string } };
  readonly connection?: { readonly options: { readonly type: string } };
  query(sql: string): Promise<unknown>;
}

/** An instance of the migration class that TypeORM expects in `migrations`. */
export interface FencingMigration {
  readonly name: string;
  up(queryRunner: TypeOrmQueryRunner): Promise<void>;
  down(queryRunner: TypeOrmQueryRunner): Promise<void>;
}

export interface TypeOrmFencingGateOptions {
  /**
   * The name of the table, which may include a schema; default `conclave_fence`. {@link fencingMigration} or
   * {@link fencingTableSql} creates it.
   */
  readonly table?: string;
}

export interface TypeOrmGateOptions<Manager extends TypeOrmManager> extends TypeOrmFencingGateOptions {
  /**
   * The EntityManager of a running transaction, for example of the one that another gate passed to its
   * function. This gate and its guarded writes then join that transaction.
   */
  readonly manager?: TypeOrmTransactionManager<Manager>;
}

const dialects: Readonly<Record<string, SqlDialect>> = {
  postgres: 'postgres',
  mysql: 'mysql',
  mariadb: 'mysql',
  sqlite: 'sqlite',
  sqljs: 'sqlite',
  'better-sqlite3': 'sqlite',
  'react-native': 'sqlite',
  capacitor: 'sqlite',
  cordova: 'sqlite',
  expo: 'sqlite',
  nativescript: 'sqlite',
};

const migrationNames = namesOf<TypeOrmFencingGateOptions>()({ table: true });
const gateNames = namesOf<TypeOrmGateOptions<TypeOrmManager>>()({ ...migrationNames, manager: true });

/**
 * Creates a fencing gate in the database of a TypeORM data source. It supports TypeORM 0.3 and 1 with PostgreSQL,
 * MySQL, MariaDB and the SQLite drivers.
 *
 * Your function receives the EntityManager of the transaction that recorded the token, so its writes and the token
 * commit atomically. Read the rows that your writes depend on in the same function, or in an earlier `run`: a former
 * holder can still write until the gate has seen the newer token.
 *
 * If a concurrent transaction makes the gate's own statements fail, the gate retries before your function has run. A
 * conflict in your function or at commit is rethrown. Detect it with `isTransactionConflict`.
 *
 * For SQLite, TypeORM uses a single connection, on which concurrent transactions would mix. The gate therefore runs one
 * function at a time per data source. Transactions that your application starts itself are not part of that queue.
 *
 * @throws InvalidArgumentError for an unsupported database, a table name that is not a plain SQL identifier, or a
 * manager without a transaction. `run` rejects with DeadlockError when it is called inside a guarded function of the
 * same SQLite data source.
 *
 * @example
 * ```ts
 * import { type ConclaveClient, typeOrmFencingGate } from '@conclave/client';
 * import { type DataSource } from 'typeorm';
 *
 * // The data source needs `fencingMigration()` in its `migrations`.
 * export async function markPaid(client: ConclaveClient, dataSource: DataSource, id: number): Promise<void> {
 *   const gate = typeOrmFencingGate(dataSource);
 *   await client.locks.mutex(`invoice/${id}`).run((lock) =>
 *     gate.run(`invoice/${id}`, lock.fence(), (manager) => manager.update('invoices', { id }, { paid: true })),
 *   );
 * }
 * ```
 */
export function typeOrmFencingGate<Manager extends TypeOrmManager>(
  dataSource: TypeOrmDataSource<Manager>,
  options: TypeOrmGateOptions<Manager> = {},
): FencingGate<Manager> {
  checkOptionNames('typeOrmFencingGate()', options, gateNames);
  const { table, manager: outer } = options;
  const dialect = dialectOf(dataSource.options.type);
  const begin = outer === undefined ? beginning(dataSource, dialect) : joining(outer);
  const gate = sqlFencingGate<ManagedTransaction<Manager>>({
    dialect,
    transaction: (fn) => begin((manager) => fn(new ManagedTransaction(manager))),
    ...(table === undefined ? {} : { table }),
  });
  return {
    run: (resource, fence, fn) => gate.run(resource, fence, ({ manager }) => fn(manager)),
    adopt: (resource, clusterId) => gate.adopt(resource, clusterId),
  };
}

type Transaction<Manager> = <T>(run: (manager: Manager) => Promise<T>) => Promise<T>;

function beginning<Manager extends TypeOrmManager>(
  dataSource: TypeOrmDataSource<Manager>,
  dialect: SqlDialect,
): Transaction<Manager> {
  return dialect === 'sqlite' ? oneAtATime(dataSource) : (run) => dataSource.transaction(run);
}

function joining<Manager extends TypeOrmManager>(
  manager: TypeOrmTransactionManager<Manager>,
): Transaction<Manager> {
  if (manager.queryRunner?.isTransactionActive === true) return (run) => manager.transaction(run);
  throw new InvalidArgumentError(
    'manager: this EntityManager is not in a transaction; use the one that a guarded function or dataSource.transaction() provides',
  );
}

/**
 * Returns the TypeORM migration that creates the table of a fencing gate. Add it to the data source's `migrations`.
 *
 * @throws InvalidArgumentError when the table name is not a plain SQL identifier.
 */
export function fencingMigration(options: TypeOrmFencingGateOptions = {}): new () => FencingMigration {
  checkOptionNames('fencingMigration()', options, migrationNames);
  const table = options.table ?? defaultTable;
  fencingTableSql('sqlite', table);
  fencingTables.add(table);
  return class implements FencingMigration {
    /**
     * TypeORM sorts migrations by the thirteen digits at the end of the name, and records applied ones by
     * name.
     */
    readonly name = `ConclaveFencingGate_${table.replace('.', '_')}_1763856000000`;

    async up(queryRunner: TypeOrmQueryRunner): Promise<void> {
      const type = (queryRunner.dataSource ?? queryRunner.connection)?.options.type ?? 'unknown';
      await queryRunner.query(fencingTableSql(dialectOf(type), table));
    }

    async down(queryRunner: TypeOrmQueryRunner): Promise<void> {
      await queryRunner.query(`DROP TABLE ${table}`);
    }
  };
}

/** Adapts a TypeORM transaction to the interface of the SQL gate. */
class ManagedTransaction<Manager extends TypeOrmManager> implements SqlTransaction {
  constructor(readonly manager: Manager) {}

  async query(sql: string, parameters: string[]): Promise<{ readonly rows: readonly object[] }> {
    const result: unknown = await this.manager.query(sql, parameters);
    return { rows: Array.isArray(result) ? (result as readonly object[]) : [] };
  }
}

function dialectOf(type: string): SqlDialect {
  const dialect = dialects[type];
  if (dialect !== undefined) return dialect;
  throw new InvalidArgumentError(
    `dataSource: fencing gates do not support '${type}'; supported databases are ${Object.keys(dialects).join(', ')}`,
  );
}

/** The last transaction that was begun on the single connection of each data source. */
const lastOf = new WeakMap<object, Promise<unknown>>();

/**
 * One guarded transaction. Work that it did not await may still run in its context after the transaction is
 * over.
 */
interface Turn {
  readonly dataSource: object;
  isOver: boolean;
}

const currentTurn = new AsyncLocalStorage<Turn>();

/**
 * Runs the transactions of all gates on this data source one after the other, because they share one
 * connection.
 */
function oneAtATime<Manager extends TypeOrmManager>(
  dataSource: TypeOrmDataSource<Manager>,
): Transaction<Manager> {
  return (run) => {
    const around = currentTurn.getStore();
    if (around?.dataSource === dataSource && !around.isOver) {
      return Promise.reject(
        new DeadlockError(
          'a guarded function waits for a gate on the SQLite connection that it occupies itself: ' +
            `pass the EntityManager of the first gate to the second (option \`manager\`), or call it after the first`,
        ),
      );
    }
    const before = lastOf.get(dataSource) ?? Promise.resolve();
    const turn: Turn = { dataSource, isOver: false };
    const running = before
      .then(() => currentTurn.run(turn, () => dataSource.transaction(run)))
      .finally(() => (turn.isOver = true));
    lastOf.set(
      dataSource,
      running.catch(() => undefined),
    );
    return running;
  };
}
