import { type SqlDialect } from './fencing-gate-statements.js';
import { type SqlTransaction } from './sql-fencing-gate.js';

/**
 * True when this connection is inside a transaction that still accepts statements. After a failure PostgreSQL
 * refuses all further statements of the transaction. After a deadlock MySQL has rolled the transaction back,
 * and runs every further statement as a transaction of its own. A savepoint tells the two apart, because
 * outside of a transaction MySQL does not keep it. Without autocommit this test fails, since MySQL would
 * silently begin a new transaction.
 */
export async function isUnderWay(transaction: SqlTransaction, dialect: SqlDialect): Promise<boolean> {
  try {
    if (dialect === 'mysql') {
      const { rows } = await transaction.query('SELECT @@autocommit AS autocommit', []);
      const [settings] = rows as readonly { readonly autocommit?: unknown }[];
      if (Number(settings?.autocommit) !== 1) return false;
    }
    await transaction.query('SAVEPOINT conclave_fence', []);
    await transaction.query('RELEASE SAVEPOINT conclave_fence', []);
    return true;
  } catch {
    return false;
  }
}
