import { firstValueFrom } from 'rxjs';
import { afterAll, beforeAll, describe, expect, it, type TestContext } from 'vitest';
import { Fixture } from '../../../members/member-fixture.js';
import { quickTargets, targets } from '../../../members/targets.js';
import { Belief } from './belief.js';
import { ClientLine } from '../../../robustness/mutual-exclusion/client-line.js';
import { expectDocumented } from './failure-table.js';
import { HolderProcess } from './holder-process.js';
import { KeyWitness } from './key-witness.js';
import { monotonicMs } from '../../../robustness/mutual-exclusion/monotonic.js';

const ttlMs = 2_000;

it.concurrent.for(targets)(
  'P1 stops believing while the server is frozen, before it can give the lock away (%s)',
  async (kind, test) => {
    const fixture = await Fixture.start(kind);
    test.onTestFinished(() => fixture.end());
    const handle = await fixture.client().locks.mutex('m', { ttl: ttlMs }).acquire();
    const belief = new Belief(handle);
    const { pid } = fixture.member;
    process.kill(pid, 'SIGSTOP');
    let thawedAt = 0;
    try {
      expect(await belief.lost).toBe('lease-expired-local');
    } finally {
      thawedAt = monotonicMs();
      process.kill(pid, 'SIGCONT');
    }
    const next = await fixture.client({ requestTimeout: '30s' }).locks.mutex('m').acquire();
    expect(next.token).toBeGreaterThan(handle.token);
    expect(await fixture.client().kv.get(handle.key)).toBeNull();
    // A frozen server deletes nothing, so the key existed until the server continued.
    expect(belief.until).toBeLessThan(thawedAt);
    expect(belief.kinds).toEqual(['held', 'suspect', 'lost']);
    expectDocumented('server frozen');
  },
);

describe.each(quickTargets)('a holder that can say nothing to %s', (kind) => {
  let fixture: Fixture;
  let named = 0;
  const freshName = (): string => `m${(named += 1)}`;

  beforeAll(async () => {
    fixture = await Fixture.start(kind);
  });
  afterAll(() => fixture.end());

  const witnessOf = (test: TestContext, key: string): KeyWitness => {
    const witness = new KeyWitness(fixture.client({ requestTimeout: '30s' }), key);
    test.onTestFinished(() => witness.stop());
    return witness;
  };

  it.concurrent.for(['toServer', 'toClient'] as const)(
    'stops believing when one direction is cut (%s), before the key goes',
    async (direction, test) => {
      const line = await ClientLine.to(fixture.member.clientPort);
      test.onTestFinished(() => line.stop());
      const client = fixture.client({ endpoints: [line.url], onWarning: () => undefined });
      const handle = await client.locks.mutex(freshName(), { ttl: ttlMs }).acquire();
      const belief = new Belief(handle);
      const witness = witnessOf(test, handle.key);
      line[direction].condition = { kind: 'lost' };
      expect(await belief.lost).toBe('lease-expired-local');
      await witness.goneAt;
      expect(belief.until).toBeLessThan(witness.presentAt);
      expect(belief.kinds).toEqual(['held', 'suspect', 'lost']);
      expectDocumented(direction === 'toServer' ? 'requests dropped' : 'responses dropped');
    },
  );

  it.concurrent('does not believe any more when the process goes on after it was frozen for longer than the TTL', async (test) => {
    const name = freshName();
    const holder = await HolderProcess.start(fixture.member.url, name, `${ttlMs}ms`);
    test.onTestFinished(() => holder.stop());
    const { key = '' } = await holder.report('acquired');
    const witness = witnessOf(test, key);
    holder.signal('SIGSTOP');
    const next = await fixture.client().locks.mutex(name).acquire();
    await witness.goneAt;
    holder.look();
    holder.signal('SIGCONT');
    const looked = await holder.report('looked');
    expect(looked).toMatchObject({ isHeld: false, guarded: 'lock-lost' });
    expect(holder.deadline).toBeLessThan(witness.presentAt);
    expect(next.isHeld()).toBe(true);
    expectDocumented('client frozen');
  });

  it.concurrent('knows by the clock after a computation of twice the TTL, in the same turn of the event loop', async (test) => {
    const name = freshName();
    const holder = await HolderProcess.start(fixture.member.url, name, `${ttlMs}ms`);
    test.onTestFinished(() => holder.stop());
    const { key = '' } = await holder.report('acquired');
    const witness = witnessOf(test, key);
    holder.look(2 * ttlMs);
    const next = await fixture.client().locks.mutex(name).acquire();
    const nextAt = monotonicMs();
    const looked = await holder.report('looked');
    expect(looked).toMatchObject({ wasAborted: false, isHeld: false, guarded: 'lock-lost' });
    await witness.goneAt;
    expect(holder.deadline).toBeLessThan(witness.presentAt);
    // The process checked after another one had the lock. Only its own clock could tell it about the loss.
    expect(nextAt).toBeLessThan(looked.at);
    expect(next.isHeld()).toBe(true);
    expectDocumented('event loop stalls');
  });

  it.concurrent('says the error of the function when the release cannot be sent, and leaves the rest to the TTL', async (test) => {
    const line = await ClientLine.to(fixture.member.clientPort);
    test.onTestFinished(() => line.stop());
    const client = fixture.client({ endpoints: [line.url], onWarning: () => undefined });
    const name = freshName();
    let witness: KeyWitness | undefined;
    let belief: Belief | undefined;
    const running = client.locks.mutex(name, { ttl: ttlMs }).run((handle) => {
      witness = witnessOf(test, handle.key);
      belief = new Belief(handle);
      line.condition = { kind: 'lost' };
      return Promise.reject(new Error('of the function'));
    });
    await expect(running).rejects.toThrow('of the function');
    await witness?.goneAt;
    expect(belief?.until).toBeLessThan(witness?.presentAt ?? 0);
    const next = await fixture.client().locks.mutex(name).acquire();
    expect(next.isHeld()).toBe(true);
    expectDocumented('release fails');
  });

  it.concurrent('repeats a release until it gets through', async (test) => {
    const line = await ClientLine.to(fixture.member.clientPort);
    test.onTestFinished(() => line.stop());
    const client = fixture.client({ endpoints: [line.url], requestTimeout: '30s' });
    const handle = await client.locks.mutex(freshName(), { ttl: '30s' }).acquire();
    const witness = witnessOf(test, handle.key);
    line.toClient.condition = { kind: 'lost' };
    const releasing = handle.release();
    // The key is deleted, but the answer is lost. The second attempt finds that nothing is left to do.
    await witness.goneAt;
    line.reset();
    line.condition = { kind: 'open' };
    await releasing;
    expect((await firstValueFrom(client.connection$)).kind).toBe('connected');
    expectDocumented('release response lost');
  });
});
