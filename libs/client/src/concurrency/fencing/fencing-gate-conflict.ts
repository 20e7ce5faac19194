/**
 * The fields in which database drivers put their error codes, and in which libraries on top keep the driver's
 * error.
 */
interface DatabaseError {
  /** `pg`: the SQLSTATE. `mysql2`: the name of the error. */
  readonly code?: unknown;
  /** The SQLSTATE of `mysql2` and `mariadb`. */
  readonly sqlState?: unknown;
  readonly errno?: unknown;
  readonly cause?: unknown;
  /** TypeORM keeps the driver's error here. */
  readonly driverError?: unknown;
  /** Sequelize keeps the driver's error here. */
  readonly original?: unknown;
}

/**
 * MariaDB's error with innodb_snapshot_isolation when the row is newer than the snapshot of this transaction.
 * The whole transaction is rolled back.
 */
const recordHasChanged = 1020;

/**
 * Checks whether a database aborted a transaction because of a concurrent one: a serialization failure or a deadlock of
 * PostgreSQL, MySQL or MariaDB. The error may come from the driver, or be wrapped by TypeORM or Sequelize. The whole
 * transaction is rolled back, and may succeed if you retry it from the beginning.
 */
export function isTransactionConflict(error: unknown): boolean {
  return isOvertaken(error) || says(error, '40P01');
}

/**
 * True when a concurrent transaction has passed the gate first. PostgreSQL's deadlock does not count: the
 * sorted statements of a gate can only deadlock in a transaction that holds other rows, and would deadlock
 * again while that transaction lives. MySQL reports deadlocks with the SQLSTATE 40001 too.
 */
export function isOvertaken(error: unknown): boolean {
  return says(error, '40001') || says(error, recordHasChanged);
}

/** How many wrapped errors are searched. The limit also ends a circular chain. */
const deepest = 5;

function says(error: unknown, sign: string | number, depth = 0): boolean {
  if (typeof error !== 'object' || error === null || depth === deepest) return false;
  const { code, sqlState, errno, cause, driverError, original }: DatabaseError = error;
  return (
    [code, sqlState, errno].includes(sign) ||
    [cause, driverError, original].some((inner) => says(inner, sign, depth + 1))
  );
}
