import { ConclaveError } from '../../base/errors.js';
import { type Fence } from './fence.js';
import { isOvertaken } from './fencing-gate-conflict.js';
import {
  gateStatements,
  type GateRow,
  type GateStatement,
  type GateStatements,
  type SqlDialect,
} from './fencing-gate-statements.js';
import { checkFence, checkIsFence, type FencingGate, sortedResources } from './fencing-gate.js';
import { isUnderWay } from './transaction-under-way.js';
import { namesOf, processOptionWarnings } from '../../base/unknown-options.js';

/**
 * A transaction of any SQL client, reduced to running one statement. Parameters are `$1`, `$2` for postgres
 * and `?` for the others. A client of `pg` inside BEGIN fits as it is.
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
 * A gate in the database of the protected rows. The row of the gate and the guarded writes are in one
 * transaction. The gate's row is written before the guarded function runs, so the database lets two holders
 * pass only one after the other, and the later token wins in whatever order they arrive.
 *
 * When the database refuses the gate's own statements because of a concurrent transaction, the gate begins
 * again, before the guarded function has run. A conflict in the guarded function or at its commit is passed
 * on. `isTransactionConflict` recognises it, and the whole `run` may be repeated.
 *
 * @throws InvalidArgumentError for a table that is no plain name.
 */
export function sqlFencingGate<Tx extends SqlTransaction>(
  options: SqlFencingGateOptions<Tx>,
): FencingGate<Tx> {
  processOptionWarnings.check('sqlFencingGate()', options, optionNames);
  const statements = gateStatements(options.dialect, options.table);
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
