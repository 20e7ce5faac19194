import { compare, type ConclaveClient, op, type Operation, type RevisionBatch } from '@conclave/client';
import { describe, expect, it } from 'vitest';
import { FakeWorld } from '../../../libs/client/src/testing/fake-client.js';
import { Chance } from '../../compat/chance.js';
import { targets } from '../../members/targets.js';
import { ownMember } from './test-members.js';

const keys = ['a', 'b', 'b/1', 'b/2', 'c'];

function randomOperation(chance: Chance): Operation {
  const key = chance.pick(keys);
  switch (chance.below(5)) {
    case 0:
      return op.put(key, String(chance.below(3)), { prevKv: chance.below(2) === 0 });
    case 1:
      return op.delete(key, { prefix: chance.below(2) === 0, prevKv: true });
    case 2:
      return op.range('', {
        prefix: true,
        limit: chance.below(3),
        sort: { by: 'mod', order: chance.below(2) ? 'ascend' : 'descend' },
      });
    case 3:
      return op.range(key, {
        prefix: true,
        countOnly: chance.below(2) === 0,
        maxCreateRevision: BigInt(chance.below(30)),
      });
    default:
      return op.get(key);
  }
}

/** Sends one random transaction. Returns the answer without the identity of the cluster. */
async function step(client: Pick<ConclaveClient, 'kv'>, chance: Chance): Promise<unknown> {
  const key = chance.pick(keys);
  const condition = [
    compare.missing(key, { prefix: true }),
    compare.exists(key),
    compare.value(key).equals(String(chance.below(3))),
    compare.modRevision(key).lessThan(BigInt(chance.below(40))),
    compare.version(key).notEquals(1n),
  ][chance.below(5)];
  // Two writes of one key in the same branch would be refused. So each branch has one operation, and there is
  // at most one inner transaction.
  const inner = client.kv
    .txn()
    .if(compare.exists(key))
    .do(randomOperation(chance))
    .else(randomOperation(chance));
  const txn = client.kv
    .txn()
    .do(chance.below(4) === 0 ? op.txn(inner) : randomOperation(chance))
    .else(randomOperation(chance));
  if (condition !== undefined) txn.if(condition);
  // The two stores have different cluster ids. Everything else must be equal.
  const { clusterId: _cluster, ...answer } = await txn.commit();
  return answer;
}

/** Records the batches of a watch, and can wait for the last one. */
function recorded(client: ConclaveClient) {
  const batches: RevisionBatch[] = [];
  const ended = new Promise<void>((resolve) => {
    client.watch.events('b', { prefix: true, prevKv: true, fromRevision: 2n }).subscribe((batch) => {
      batches.push(batch);
      if (batch.changes.some((change) => change.key === 'b/end')) resolve();
    });
  });
  return { batches, ended };
}

describe.each(targets)('the in-memory store answers as %s does', (kind) => {
  it.each([1, 2, 3])('to random transactions and watches, seed %i', async (seed) => {
    const real = (await ownMember(kind)).client();
    const fake = new FakeWorld().client();
    const expected = recorded(real);
    const actual = recorded(fake);
    for (let i = 0; i < 150; i += 1) {
      const wanted = await step(real, new Chance(seed * 1_000 + i));
      expect(await step(fake, new Chance(seed * 1_000 + i)), `step ${i}`).toEqual(wanted);
    }
    await Promise.all([real.kv.put('b/end', ''), fake.kv.put('b/end', '')]);
    await Promise.all([expected.ended, actual.ended]);
    expect(actual.batches.length).toBeGreaterThan(10);
    expect(actual.batches).toEqual(expected.batches);
  });
});
