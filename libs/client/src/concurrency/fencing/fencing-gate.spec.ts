import { describe, expect, it } from 'vitest';
import { FencedOffError } from '../../base/errors.js';
import { FakeWorld } from '../../testing/fake-client.js';
import { memoryFencingGate } from './fencing-gate.js';

const fence = (token: bigint, clusterId = 1n) => ({ token, clusterId });

describe('memory fencing gate', () => {
  it('P5 refuses the write of a holder that paused between its check and its write', async () => {
    const world = new FakeWorld();
    const gate = memoryFencingGate();
    const written: string[] = [];
    const first = await world.client().locks.mutex('m', { ttl: '3s' }).acquire();
    first.assertHeld();
    const paused = first.fence();
    // The first process is paused here for longer than its lease lives.
    world.store.expireLease(first.leaseId);
    const second = await world.client().locks.mutex('m').acquire();
    await gate.run('invoices', second.fence(), () => Promise.resolve(written.push('second')));
    const late = gate.run('invoices', paused, () => Promise.resolve(written.push('first')));
    await expect(late).rejects.toBeInstanceOf(FencedOffError);
    expect(written).toEqual(['second']);
  });

  it('P23 refuses work that was sent by a former leader and arrives when another one leads', async () => {
    const world = new FakeWorld();
    const gate = memoryFencingGate();
    const first = await world.client().elections.election('e').campaign();
    const job = { ...first.fence(), body: 'sent in time, handled late' };
    await first.resign();
    const second = await world.client().elections.election('e').campaign();
    await gate.run('ledger', second.fence(), () => Promise.resolve());
    await expect(gate.run('ledger', job, () => Promise.resolve())).rejects.toMatchObject({
      code: 'fenced-off',
    });
  });

  it('lets the same and later tokens through, one function at a time, and keeps resources apart', async () => {
    const gate = memoryFencingGate();
    let end = (): void => undefined;
    const order: string[] = [];
    const first = gate.run('r', fence(5n), async () => {
      order.push('5 begins');
      await new Promise<void>((resolve) => (end = resolve));
      order.push('5 ends');
    });
    const second = gate.run('r', fence(6n), () => Promise.resolve(order.push('6')));
    await gate.run('other', fence(1n), () => Promise.resolve());
    expect(order).toEqual(['5 begins']);
    end();
    await Promise.all([first, second]);
    expect(order).toEqual(['5 begins', '5 ends', '6']);
    await gate.run('r', fence(6n), () => Promise.resolve());
    await expect(gate.run('r', fence(5n), () => Promise.resolve())).rejects.toMatchObject({
      code: 'fenced-off',
    });
  });

  it('passes on what the function throws, and lets the next one in', async () => {
    const gate = memoryFencingGate();
    await expect(gate.run('r', fence(5n), () => Promise.reject(new Error('mine')))).rejects.toThrow('mine');
    expect(await gate.run('r', fence(5n), () => Promise.resolve('in'))).toBe('in');
  });

  it('refuses the tokens of another store until it is adopted, which forgets the highest one', async () => {
    const gate = memoryFencingGate();
    await gate.run('r', fence(900n), () => Promise.resolve());
    const other = (): Promise<string> => gate.run('r', fence(3n, 2n), () => Promise.resolve('in'));
    await expect(other()).rejects.toThrow(/cluster 1.*gate\.adopt\(\)/);
    await gate.adopt('r', 2n);
    expect(await other()).toBe('in');
    // Adopting the same store again keeps the highest token.
    await gate.adopt('r', 2n);
    await expect(gate.run('r', fence(2n, 2n), () => Promise.resolve())).rejects.toMatchObject({
      code: 'fenced-off',
    });
  });
});

describe('memory fencing gate with several resources', () => {
  const write = (): Promise<string> => Promise.resolve('written');

  it('records the token for all of them or none', async () => {
    const gate = memoryFencingGate();
    await gate.run(['c', 'b', 'c'], fence(9n), write);
    await expect(gate.run('c', fence(8n), write)).rejects.toBeInstanceOf(FencedOffError);
    await expect(gate.run(['c', 'a', 'b'], fence(8n), write)).rejects.toThrow("'b' has seen token 9");
    expect(await gate.run('a', fence(1n), write)).toBe('written');
    await expect(gate.run([], fence(9n), write)).rejects.toThrow('the list is empty');
  });

  it('runs overlapping lists one after the other', async () => {
    const gate = memoryFencingGate();
    const order: string[] = [];
    const work = (name: string) => async () => {
      order.push(`${name} starts`);
      await new Promise(setImmediate);
      order.push(`${name} ends`);
    };
    await Promise.all([
      gate.run(['a', 'z'], fence(1n), work('1')),
      gate.run(['z', 'b'], fence(2n), work('2')),
    ]);
    expect(order).toEqual(['1 starts', '1 ends', '2 starts', '2 ends']);
  });
});

it.each([
  ['a token instead of a fence', 'a', 1n, 'held.fence()'],
  ['a Set', new Set(['a']), { clusterId: 1n, token: 1n }, 'array of strings'],
  ['a missing resource', ['a', undefined], { clusterId: 1n, token: 1n }, 'array of strings'],
])('rejects %s, which would guard nothing', async (_, resource, given, remedy) => {
  const write = () => Promise.reject(new Error('the write was run'));
  await expect(memoryFencingGate().run(resource as never, given as never, write)).rejects.toThrow(remedy);
});
