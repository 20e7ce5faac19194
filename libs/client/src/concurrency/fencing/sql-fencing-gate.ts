import { ConclaveError } from '../../base/errors.js';
import { fencingTables } from '../../base/fencing-tables.js';
import { type Fence } from './fence.js';
import { isOvertaken } from './fencing-gate-conflict.js';
import {
  defaultTable,
  gateStatements,
  type GateRow,
  type GateStatement,
  type GateStatements,
  type SqlDialect,
} from './fencing-gate-statements.js';
import { checkFence, checkIsFence, type FencingGate, sortedResources } from './fencing-gate.js';
import { isUnderWay } from './transaction-under-way.js';
import { checkOptionNames, namesOf } from '../../base/unknown-options.js';

/**
 * A transaction of any SQL client, reduced to running one statement. Parameters are `$1`, `$2` for postgres and `?` for
 * the others. A `pg` client in a transaction implements this interface.
 */
export interface SqlTransaction {
  query(sql: string, parameters: string[]): Promise<{ readonly rows: readonly object[] }>;
}

export interface SqlFencingGateOptions<Tx extends SqlTransaction> {
  readonly dialect: SqlDialect;
  /**
   * Runs the function in one transaction: commits when it resolves, rolls back and rejects when it rejects.
   */
  readonly transaction: <T>(fn: (transaction: Tx) => Promise<T>) => Promise<T>;
  /**
   * The name of the table, which may include a schema; default `conclave_fence`. {@link fencingTableSql}
   * creates it.
   */
  readonly table?: string;
}

const optionNames = namesOf<SqlFencingGateOptions<SqlTransaction>>()({
  dialect: true,
  table: true,
  transaction: true,
});

/**
 * Creates a fencing gate in the SQL database that has the protected rows. It records the token and runs your writes in
 * one transaction. The gate's row is written first, so the database serializes competing holders, and the higher token
 * wins in whichever order they arrive.
 *
 * If a concurrent transaction makes the gate's own statements fail, the gate retries before your function has run. A
 * conflict in your function or at commit is rethrown. Detect it with `isTransactionConflict`, and retry the whole
 * `run`.
 *
 * @throws InvalidArgumentError when the table name is not a plain SQL identifier.
 *
 * @example
 * ```ts
 * import { createClient, fencingTableSql, sqlFencingGate } from '@conclave/client';
 * import pg from 'pg';
 *
 * const client = createClient();
 * const pool = new pg.Pool();
 * await pool.query(fencingTableSql('postgres'));
 *
 * const gate = sqlFencingGate<pg.PoolClient>({
 *   dialect: 'postgres',
 *   async transaction(work) {
 *     const connection = await pool.connect();
 *     try {
 *       await connection.query('BEGIN');
 *       const result = await work(connection);
 *       await connection.query('COMMIT');
 *       return result;
 *     } catch (error) {
 *       await connection.query('ROLLBACK');
 *       throw error;
 *     } finally {
 *       connection.release();
 *     }
 *   },
 * });
 *
 * await client.locks.mutex('invoice/7').run((lock) =>
 *   gate.run('invoice/7', lock.fence(), (sql) => sql.query('UPDATE invoices SET paid = true WHERE id = 7')),
 * );
 * ```
 */
export function sqlFencingGate<Tx extends SqlTransaction>(
  options: SqlFencingGateOptions<Tx>,
): FencingGate<Tx> {
  checkOptionNames('sqlFencingGate()', options, optionNames);
  const statements = gateStatements(options.dialect, options.table);
  fencingTables.add(options.table ?? defaultTable);
  return {
    run: async (given, fence, fn) => {
      const resources = sortedResources(given);
      checkIsFence(fence, 'token', 'clusterId');
      const enter = async (transaction: Tx): Promise<void> => {
        for (const resource of resources) await pass(transaction, statements, resource, fence);
      };
      return behind(options, enter, fn);
    },
    adopt: (resource, clusterId) => {
      const row = { resource, cluster: padded(clusterId), token: padded(0n) };
      return behind(
        options,
        async (transaction) => void (await inOrder(transaction, statements.adopt, row)),
        () => Promise.resolve(),
      );
    },
  };
}

/**
 * The limit for repeated attempts. Each failed attempt means that another holder has passed the gate, so
 * normally one succeeds soon. Only a transaction that was joined, and keeps an old snapshot, would fail for
 * ever.
 */
const mostAttempts = 100;

/**
 * Runs `enter`, then the function, in one transaction. Begins again when `enter` fails because of a
 * concurrent transaction.
 */
async function behind<Tx extends SqlTransaction, T>(
  { transaction, dialect }: SqlFencingGateOptions<Tx>,
  enter: (transaction: Tx) => Promise<void>,
  fn: (transaction: Tx) => Promise<T>,
): Promise<T> {
  const refusals: unknown[] = [];
  for (;;) {
    const { length } = refusals;
    try {
      return await transaction(async (tx) => {
        // If the gate has joined a transaction of the caller, the refusal has ended that one and undone the
        // caller's earlier writes. The caller has to know.
        if (length > 0 && !(await isUnderWay(tx, dialect))) throw refusals[length - 1];
        await enter(tx).catch((error: unknown) => {
          if (isOvertaken(error)) refusals.push(error);
          throw error;
        });
        return fn(tx);
      });
    } catch (error) {
      if (refusals.length === length || refusals.length === mostAttempts) throw error;
    }
  }
}

/**
 * Raises the token in the row if it is higher, then checks the row. The row stays locked until the
 * transaction ends.
 */
async function pass(
  transaction: SqlTransaction,
  { raise, read }: GateStatements,
  resource: string,
  fence: Fence,
): Promise<void> {
  const row = { resource, cluster: padded(fence.clusterId), token: padded(fence.token) };
  // Some SQL clients return rows only for SELECT.
  const seen = (await inOrder(transaction, raise, row)) ?? (await inOrder(transaction, [read], row));
  checkFence(resource, fence, { clusterId: numberOf(seen?.cluster_id), token: numberOf(seen?.token) });
}

interface SeenRow {
  readonly cluster_id?: unknown;
  readonly token?: unknown;
}

/** Runs the statements in order, and returns the row of the last one, if it returned any. */
async function inOrder(
  transaction: SqlTransaction,
  statements: readonly GateStatement[],
  row: GateRow,
): Promise<SeenRow | undefined> {
  let seen: SeenRow | undefined;
  for (const { sql, parameters } of statements) {
    const { rows } = await transaction.query(sql, parameters(row));
    [seen] = rows as readonly SeenRow[];
  }
  return seen?.token === undefined ? undefined : seen;
}

/** Pads the number to twenty digits, which is enough for every unsigned 64-bit number. */
function padded(value: bigint): string {
  return value.toString().padStart(20, '0');
}

function numberOf(value: unknown): bigint {
  if (typeof value === 'string' && /^\d{20}$/.test(value)) return BigInt(value);
  throw new ConclaveError(
    'server',
    `the row of the fencing gate holds ${String(value)} instead of twenty digits; create the table with fencingTableSql()`,
    false,
  );
}
