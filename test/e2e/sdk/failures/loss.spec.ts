import { rmSync } from 'node:fs';
import { afterEach, describe, expect, it } from 'vitest';
import { Fixture } from '../../client/fixture.js';
import { targets } from '../../client/targets.js';
import { Belief } from './belief.js';
import { expectDocumented } from './failure-table.js';
import { monotonicMs } from '../../../robustness/mutual-exclusion/monotonic.js';

/** The next keep-alive is a third of this time away. So another event must report the loss. */
const ttlMs = 60_000;

describe.each(targets)('a holder from which %s takes the lock away', (kind) => {
  let fixture: Fixture | undefined;
  afterEach(() => fixture?.end());

  async function held() {
    fixture = await Fixture.start(kind);
    const handle = await fixture.client().locks.mutex('m', { ttl: ttlMs }).acquire();
    return { fixture, handle, belief: new Belief(handle) };
  }

  it('hears at once that its lease was revoked, by the watch on its own key', async () => {
    const { fixture, handle, belief } = await held();
    const revokedAt = monotonicMs();
    await fixture.client().leases.revoke(handle.leaseId);
    // A keep-alive of the acquisition may still be under way, and report the loss first.
    expect(['key-deleted', 'revoked']).toContain(await belief.lost);
    expect(belief.toldAt - revokedAt).toBeLessThan(ttlMs / 3);
    await expect(handle.guardTxn((txn) => txn)).rejects.toMatchObject({ code: 'lock-lost' });
    expectDocumented('lease revoked');
  });

  it('hears at once that its key was deleted, and deletes no other key when it releases', async () => {
    const { fixture, handle, belief } = await held();
    const other = fixture.client();
    const waiting = other.locks.mutex('m').acquire();
    const deletedAt = monotonicMs();
    await other.kv.delete(handle.key);
    expect(await belief.lost).toBe('key-deleted');
    expect(belief.toldAt - deletedAt).toBeLessThan(ttlMs / 3);
    const next = await waiting;
    await handle.release();
    await next.verify();
    expectDocumented('key deleted by hand');
  });

  it('hears that the store was replaced, even by one with the same addresses and name', async () => {
    const { fixture, handle, belief } = await held();
    const { member } = fixture;
    for (let step = 0; step < 20; step += 1) await fixture.client().kv.put('x', String(step));
    await member.stop('SIGKILL');
    rmSync(member.dataDirectory, { recursive: true, force: true });
    await member.start();
    // Two events can report the loss: a lower revision, or a keep-alive for a lease that the new store does
    // not know.
    expect(['store-replaced', 'revoked']).toContain(await belief.lost);
    expect(handle.isHeld()).toBe(false);
    const next = await fixture.client().locks.mutex('m').acquire();
    expect(next.fence().clusterId).toBe(handle.fence().clusterId);
    expectDocumented('store wiped');
  });
});
