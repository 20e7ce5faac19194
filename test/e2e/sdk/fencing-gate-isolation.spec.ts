import {
  type Fence,
  type FencingGate,
  fencingTableSql,
  isTransactionConflict,
  sqlFencingGate,
} from '@conclave/client';
import { afterAll, beforeAll, beforeEach, describe, expect, it } from 'vitest';
import { releasedGate } from './released-fencing-gate.js';
import {
  type IsolationLevel,
  type PoolTransaction,
  type SqlPool,
  type SqlPoolKind,
  sqlPools,
  testedLevels,
} from './sql-pool.js';

const isFull = process.env['CONCLAVE_FULL'] === '1';
const rounds = isFull ? 20 : 3;
const writers = Array.from({ length: 10 }, (_, at) => at);
const fence = (token: number): Fence => ({ clusterId: 0xcafen, token: BigInt(token) });

/**
 * Reads a value and writes it back, increased. The update is lost if the read sees an old snapshot, or if
 * another transaction writes in between.
 */
async function add({ query }: PoolTransaction, name = 'a', amount = 1): Promise<void> {
  const { rows } = await query('SELECT balance FROM account WHERE name = ?', [name]);
  const balance = Number(rows[0]?.['balance']) + amount;
  await query('UPDATE account SET balance = ? WHERE name = ?', [balance, name]);
}

for (const [name, kind] of Object.entries(sqlPools)) {
  if (testedLevels(kind).length === 0) continue;
  const title = kind.isInstalled ? name : `${name} (install ${kind.package})`;
  describe.skipIf(!kind.isInstalled)(`fencing gate on ${title}`, () => gateOn(kind));
}

function gateOn(kind: SqlPoolKind): void {
  const { dialect } = kind;
  let pool: SqlPool;
  beforeAll(async () => {
    pool = await kind.start();
  });
  afterAll(() => pool.end());

  const prepare = (): Promise<void> =>
    pool.transaction('READ COMMITTED', async ({ query }) => {
      await query('DROP TABLE IF EXISTS conclave_fence');
      await query('DROP TABLE IF EXISTS account');
      await query(fencingTableSql(dialect));
      await query('CREATE TABLE account (name varchar(20) PRIMARY KEY, balance integer NOT NULL)');
      for (const name of ['a', 'b', ...writers]) {
        await query('INSERT INTO account VALUES (?, 0)', [String(name)]);
      }
    });
  const gateAt = (level: IsolationLevel): FencingGate<PoolTransaction> =>
    sqlFencingGate<PoolTransaction>({ dialect, transaction: (fn) => pool.transaction(level, fn) });
  const balanceOf = (name: string): Promise<number> =>
    pool.transaction('READ COMMITTED', async ({ query }) => {
      const { rows } = await query('SELECT balance FROM account WHERE name = ?', [name]);
      return Number(rows[0]?.['balance']);
    });

  const { refusesAt } = kind;
  if (isFull && refusesAt !== undefined) {
    it(`at ${refusesAt} passes on the refusal of a function that waited, which succeeds when it is run again`, async () => {
      await prepare();
      const gate = gateAt(refusesAt);
      let refused = 0;
      const written = async (): Promise<void> => {
        try {
          await gate.run('a', fence(7), (tx) => add(tx));
        } catch (error) {
          if (!isTransactionConflict(error)) throw error;
          refused += 1;
          await written();
        }
      };
      for (let round = 0; round < rounds; round += 1) await Promise.all(writers.map(written));
      expect(refused).toBeGreaterThan(0);
      expect(await balanceOf('a')).toBe(rounds * writers.length);
    });
  }

  describe.each(testedLevels(kind))('at %s', (level: IsolationLevel) => {
    let gate: FencingGate<PoolTransaction>;

    beforeEach(async () => {
      gate = gateAt(level);
      await prepare();
    });

    it('lets all writers of one holder through that come at once, from the first use on, and loses no update', async () => {
      for (let round = 1; round <= rounds; round += 1) {
        await Promise.all(writers.map(() => gate.run('a', fence(7), (tx) => add(tx))));
        expect(await balanceOf('a')).toBe(writers.length * round);
      }
    });

    it('lets those in who wait for a first use that fails', async () => {
      const [first, ...others] = await Promise.allSettled(
        writers.map((at) =>
          gate.run('a', fence(7), async (tx) => {
            await add(tx);
            if (at === 0) throw new Error('mine');
          }),
        ),
      );
      expect(first).toMatchObject({ reason: { message: 'mine' } });
      expect(others.filter(({ status }) => status === 'rejected')).toEqual([]);
      expect(await balanceOf('a')).toBe(others.length);
    });

    it('refuses a former holder that waits while the later one writes, and one that comes after it', async () => {
      await gate.run('a', fence(5), (tx) => add(tx));
      let late: Promise<unknown> = Promise.resolve();
      await gate.run('a', fence(6), async (tx) => {
        late = gate.run('a', fence(5), (its) => add(its, 'a', 100)).catch((error: unknown) => error);
        for (let round = 0; round < 10; round += 1) await add(tx);
      });
      expect(await late).toMatchObject({ code: 'fenced-off' });
      await expect(gate.run('a', fence(5), (tx) => add(tx, 'a', 100))).rejects.toMatchObject({
        code: 'fenced-off',
      });
      expect(await balanceOf('a')).toBe(11);
    });

    it('keeps many holders in order who come at once', async () => {
      const passed: number[] = [];
      const results = await Promise.allSettled(
        writers.map((token) =>
          gate.run('a', fence(token), async (tx) => {
            await add(tx);
            passed.push(token);
          }),
        ),
      );
      for (const result of results) {
        if (result.status === 'rejected') expect(result.reason).toMatchObject({ code: 'fenced-off' });
      }
      expect(passed).toEqual([...passed].sort((one, other) => one - other));
      expect(passed.at(-1)).toBe(writers.at(-1));
      expect(await balanceOf('a')).toBe(passed.length);
    });

    it('lets writers of different resources through at the same time', async () => {
      const all = (): Promise<unknown> =>
        Promise.all(writers.map((at) => gate.run(String(at), fence(7), (tx) => tx.query('SELECT 1'))));
      for (let round = 0; round < rounds; round += 1) {
        await all();
        // With statistics about a small table, PostgreSQL's planner reads all of it.
        if (dialect === 'postgres') {
          await pool.transaction('READ COMMITTED', ({ query }) => query('ANALYZE conclave_fence'));
        }
      }
    });

    it('takes two gates in one transaction, which pass or are refused together', async () => {
      const both = (token: number): Promise<void> =>
        gate.run('a', fence(7), (outer) => {
          const inner = sqlFencingGate<PoolTransaction>({
            dialect: dialect,
            transaction: (fn) => fn(outer),
          });
          return inner.run('b', fence(token), async (tx) => {
            await add(tx, 'a', -1);
            await add(tx, 'b', 1);
          });
        });
      await Promise.all(writers.map(() => both(9)));
      await expect(both(8)).rejects.toMatchObject({ code: 'fenced-off' });
      expect([await balanceOf('a'), await balanceOf('b')]).toEqual([-writers.length, writers.length]);
    });

    it('undoes all of a transaction with two gates when the second one is refused, and says why', async () => {
      const move = (from: string, to: string): Promise<void> =>
        gate.run(from, fence(7), async (outer) => {
          await outer.query('UPDATE account SET balance = balance - 1 WHERE name = ?', [from]);
          if ((arrived += 1) === 2) release();
          await bothThere;
          const inner = sqlFencingGate<PoolTransaction>({ dialect, transaction: (fn) => fn(outer) });
          await inner.run(to, fence(7), (tx) =>
            tx.query('UPDATE account SET balance = balance + 1 WHERE name = ?', [to]),
          );
        });
      let [arrived, release] = [0, (): void => undefined];
      const bothThere = new Promise<void>((resolve) => (release = resolve));
      const results = await Promise.allSettled([move('a', 'b'), move('b', 'a')]);
      const reasons = results.flatMap((result) =>
        result.status === 'rejected' ? [result.reason as unknown] : [],
      );
      expect(reasons.map(isTransactionConflict)).toEqual([true]);
      expect((await balanceOf('a')) + (await balanceOf('b'))).toBe(0);
      expect(Math.abs(await balanceOf('a'))).toBe(1);
    });

    it('shows a gate that joins after a read what docs/guides/fencing.md says', async () => {
      const reading = gate.run('a', fence(7), async (outer) => {
        await outer.query('SELECT balance FROM account WHERE name = ?', ['a']);
        await gate.run('b', fence(7), (tx) => add(tx, 'b'));
        const inner = sqlFencingGate<PoolTransaction>({ dialect, transaction: (fn) => fn(outer) });
        const { rows } = await inner.run('b', fence(7), ({ query }) =>
          query('SELECT balance FROM account WHERE name = ?', ['b']),
        );
        return rows[0]?.['balance'] === 1 ? 'new state' : 'old state';
      });
      const seen = await reading.catch((error: unknown) =>
        isTransactionConflict(error) ? 'conflict' : error,
      );
      const keepsSnapshot =
        level === 'REPEATABLE READ' || (level === 'SERIALIZABLE' && dialect === 'postgres');
      expect(seen).toBe(keepsSnapshot ? kind.afterChange : 'new state');
    });

    it('passes a conflict in the guarded function on, once, as one that may be tried again', async () => {
      let begun = 0;
      let [arrive, release] = [0, (): void => undefined];
      const bothThere = new Promise<void>((resolve) => (release = resolve));
      // Each transaction has locked one of two rows, and wants the other one.
      const crossing = (own: string, other: string): Promise<unknown> =>
        gate.run(`crossing ${own}`, fence(7), async (tx) => {
          begun += 1;
          await tx.query('UPDATE account SET balance = 1 WHERE name = ?', [own]);
          if ((arrive += 1) === 2) release();
          await bothThere;
          await tx.query('UPDATE account SET balance = 1 WHERE name = ?', [other]);
        });
      const results = await Promise.allSettled([crossing('a', 'b'), crossing('b', 'a')]);
      const reasons = results.flatMap((result) =>
        result.status === 'rejected' ? [result.reason as unknown] : [],
      );
      expect(reasons.map(isTransactionConflict)).toContain(true);
      expect(reasons.map(isTransactionConflict)).not.toContain(false);
      expect(begun).toBe(2);
    });

    it('shares its table with the released gate, and is not refused because of it', async () => {
      const released = releasedGate(dialect, (fn) => pool.transaction(level, fn));
      await released.run('a', fence(6), (tx) => add(tx));
      const results = await Promise.allSettled(
        writers.map((at) => (at % 2 === 0 ? gate : released).run('a', fence(7), (tx) => add(tx))),
      );
      const passed = results.filter(({ status }) => status === 'fulfilled').length;
      expect(results.filter((_result, at) => at % 2 === 0).map(({ status }) => status)).not.toContain(
        'rejected',
      );
      expect(await balanceOf('a')).toBe(1 + passed);
      for (const [one, other] of [
        [gate, released],
        [released, gate],
      ] as const) {
        const token = one === gate ? 8 : 9;
        await one.run('a', fence(token), (tx) => add(tx));
        await expect(other.run('a', fence(token - 1), (tx) => add(tx))).rejects.toMatchObject({
          code: 'fenced-off',
        });
      }
    });
  });
}
