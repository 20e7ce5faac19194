import { describe, expect, it } from 'vitest';
import { isTransactionConflict } from './fencing-gate-conflict.js';
import { fencingTableSql, type SqlDialect } from './fencing-gate-statements.js';
import { sqlFencingGate, type SqlFencingGateOptions, type SqlTransaction } from './sql-fencing-gate.js';

const fence = (token: bigint, clusterId = 1n) => ({ token, clusterId });
const row = { cluster_id: '00000000000000000001', token: '00000000000000000007' };

/** A transaction that answers each statement with the given function, and records the statements. */
class ScriptedTransaction implements SqlTransaction {
  readonly statements: string[] = [];

  constructor(private readonly answer: (sql: string, at: number) => readonly object[]) {}

  async query(sql: string, parameters: string[]): Promise<{ rows: readonly object[] }> {
    this.statements.push(`${sql} [${parameters.join(' ')}]`);
    return Promise.resolve({ rows: this.answer(sql, this.statements.length) });
  }
}

function gateIn(
  transaction: SqlTransaction,
  options: { dialect: SqlDialect } & Partial<SqlFencingGateOptions<SqlTransaction>>,
) {
  return sqlFencingGate({ transaction: (fn) => fn(transaction), ...options });
}

describe('SQL fencing gate: statements', () => {
  const recorded = async (dialect: SqlDialect, answers: RegExp): Promise<string[]> => {
    const transaction = new ScriptedTransaction((sql) => (answers.test(sql) ? [row] : []));
    await gateIn(transaction, { dialect }).run('r', fence(7n), () => Promise.resolve());
    return transaction.statements;
  };

  it('needs one in postgres, and another one with a client that gives rows for SELECT only', async () => {
    const raise =
      'INSERT INTO conclave_fence AS seen (resource, cluster_id, token) VALUES ($1, $2, $3) ' +
      'ON CONFLICT (resource) DO UPDATE SET token = CASE WHEN seen.cluster_id = excluded.cluster_id ' +
      'AND seen.token < excluded.token THEN excluded.token ELSE seen.token END RETURNING cluster_id, token ' +
      `[r ${row.cluster_id} ${row.token}]`;
    expect(await recorded('postgres', /RETURNING/)).toEqual([raise]);
    expect(await recorded('postgres', /^SELECT/)).toEqual([
      raise,
      'SELECT cluster_id, token FROM conclave_fence WHERE resource = $1 FOR UPDATE [r]',
    ]);
  });

  it('speaks the dialects of sqlite and mysql', async () => {
    const [sqlite, mysql] = [await recorded('sqlite', /^SELECT/), await recorded('mysql', /^SELECT/)];
    expect(sqlite[0]).toMatch(/^INSERT OR IGNORE INTO conclave_fence .* VALUES \(\?, \?, \?\) /);
    expect(sqlite[2]).toMatch(/WHERE resource = \? \[r\]$/);
    expect(mysql[0]).toMatch(/^INSERT INTO conclave_fence .* ON DUPLICATE KEY UPDATE /);
    expect(mysql[1]).toMatch(/WHERE resource = \? FOR UPDATE \[r\]$/);
  });

  it('refuses a table that is no plain name, and a row that is not its own', async () => {
    const nothing = new ScriptedTransaction(() => []);
    expect(() => gateIn(nothing, { dialect: 'sqlite', table: 'a; DROP TABLE b' })).toThrow(
      expect.objectContaining({ code: 'invalid-argument' }),
    );
    expect(() => fencingTableSql('postgres', 'x y')).toThrow();
    expect(fencingTableSql('mysql', 'app.fence')).toMatch(
      /^CREATE TABLE IF NOT EXISTS app\.fence \(resource /,
    );
    const ran = gateIn(nothing, { dialect: 'sqlite' }).run('r', fence(1n), () => Promise.resolve());
    await expect(ran).rejects.toThrow(/fencingTableSql/);
  });
});

describe('SQL fencing gate: refused by the database because of others', () => {
  const refusal = (sign: object): Error => Object.assign(new Error('refused'), sign);
  const serialization = refusal({ code: '40001' });
  const deadlock = refusal({ code: 'ER_LOCK_DEADLOCK', errno: 1213, sqlState: '40001' });

  /** Fails the given number of times with this error, then returns the row. */
  const refusing = (error: Error, times: number): ScriptedTransaction =>
    new ScriptedTransaction((_sql, at) => {
      if (at <= times) throw error;
      return [row];
    });

  it('begins again until it is let in, and runs the function once', async () => {
    const transaction = new ScriptedTransaction((sql, at) => {
      if (at < 10 && sql.startsWith('INSERT')) throw serialization;
      return [row];
    });
    let ran = 0;
    await gateIn(transaction, { dialect: 'postgres' }).run('r', fence(7n), () => Promise.resolve((ran += 1)));
    expect([ran, transaction.statements.length]).toEqual([1, 10]);
  });

  it('gives up in a joined transaction that is refused for good', async () => {
    const ran = gateIn(refusing(serialization, Infinity), { dialect: 'postgres' }).adopt('r', 1n);
    await expect(ran).rejects.toBe(serialization);
  });

  it.each([
    ['postgres', { code: '25P02' }, /^SAVEPOINT/],
    ['mysql', { code: 'ER_SP_DOES_NOT_EXIST', errno: 1305 }, /^RELEASE SAVEPOINT/],
  ] as const)('tells the owner of a joined transaction of %s what ended it', async (dialect, over, probe) => {
    const transaction = new ScriptedTransaction((sql, at) => {
      if (at === 1) throw deadlock;
      if (probe.test(sql)) throw refusal(over);
      return [{ autocommit: 1 }];
    });
    const ran = gateIn(transaction, { dialect }).run('r', fence(7n), () => Promise.resolve());
    await expect(ran).rejects.toBe(deadlock);
    expect(transaction.statements.at(-1)).toMatch(probe);
  });

  it('begins nothing again on a connection of mysql that is always in a transaction', async () => {
    const transaction = new ScriptedTransaction((_sql, at) => {
      if (at === 1) throw deadlock;
      return [{ ...row, autocommit: 0 }];
    });
    const ran = gateIn(transaction, { dialect: 'mysql' }).run('r', fence(7n), () => Promise.resolve());
    await expect(ran).rejects.toBe(deadlock);
  });

  it('does not repeat the guarded function', async () => {
    let ran = 0;
    const running = gateIn(refusing(serialization, 0), { dialect: 'postgres' }).run('r', fence(7n), () => {
      ran += 1;
      return Promise.reject(serialization);
    });
    await expect(running).rejects.toBe(serialization);
    expect(ran).toBe(1);
  });

  it('tells conflicts from other errors, also within those of libraries', () => {
    const conflicts = [
      serialization,
      deadlock,
      refusal({ code: '40P01' }),
      refusal({ errno: 1020, sqlState: 'HY000' }),
      refusal({ driverError: deadlock }),
      refusal({ original: serialization }),
      new Error('query failed', { cause: serialization }),
    ];
    expect(conflicts.map(isTransactionConflict)).toEqual(conflicts.map(() => true));
    const ring = refusal({});
    ring.cause = ring;
    const others = [ring, refusal({ code: '23505' }), refusal({ errno: 1205 }), '40001', null, undefined];
    expect(others.map(isTransactionConflict)).toEqual(others.map(() => false));
  });
});
