import { rmSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import { type Fixture } from '../../../members/member-fixture.js';
import { targets } from '../../../members/targets.js';
import { ownMember, shareMembers } from '../test-members.js';
import { Belief } from './belief.js';
import { expectDocumented } from './failure-table.js';
import { monotonicMs } from '../../../robustness/mutual-exclusion/monotonic.js';

const sharedMember = shareMembers();

/** The next keep-alive is a tenth of this time away. So another event must report the loss. */
const ttlMs = 200_000;

describe.each(targets)('a holder from which %s takes the lock away', (kind) => {
  async function held(fixture: Fixture) {
    const handle = await fixture.client().locks.mutex('m', { ttl: ttlMs }).acquire();
    return { fixture, handle, belief: new Belief(handle) };
  }

  it('hears at once that its lease was revoked, by the watch on its own key', async () => {
    const { fixture, handle, belief } = await held(await sharedMember(kind));
    const revokedAt = monotonicMs();
    await fixture.client().leases.revoke(handle.leaseId);
    // A keep-alive of the acquisition may still be under way, and report the loss first.
    expect(['key-deleted', 'revoked']).toContain(await belief.lost);
    expect(belief.toldAt - revokedAt).toBeLessThan(ttlMs / 10);
    expect(handle.signal.reason).toMatchObject({ code: 'lock-lost' });
    expect(handle.isHeld()).toBe(false);
    await expect(handle.guardTxn((txn) => txn)).rejects.toMatchObject({ code: 'lock-lost' });
    expectDocumented('lease revoked');
  });

  it('hears at once that its key was deleted, and deletes no other key when it releases', async () => {
    const { fixture, handle, belief } = await held(await sharedMember(kind));
    const other = fixture.client();
    const waiting = other.locks.mutex('m').acquire();
    const deletedAt = monotonicMs();
    await other.kv.delete(handle.key);
    expect(await belief.lost).toBe('key-deleted');
    expect(belief.toldAt - deletedAt).toBeLessThan(ttlMs / 10);
    const next = await waiting;
    await handle.release();
    await next.verify();
    expectDocumented('key deleted by hand');
  });

  it('ends the leadership of a crashed client with its lease, and elects the next one', async () => {
    const fixture = await sharedMember(kind);
    const session = await fixture.client().locks.session({ ttl: '2s' });
    const first = await fixture.client().elections.election('e', { session }).campaign({ value: 'first' });
    const second = fixture.client().elections.election('e').campaign({ value: 'second' });
    await session.close();
    expect(await first.done).toBe('closed');
    expect((await second).term).toBeGreaterThan(first.term);
  });

  it('hears that the store was replaced, even by one with the same addresses and name', async () => {
    const { fixture, handle, belief } = await held(await ownMember(kind));
    const { member } = fixture;
    const { kv } = fixture.client();
    for (let step = 0; step < 20; step += 1) await kv.put('x', String(step));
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
