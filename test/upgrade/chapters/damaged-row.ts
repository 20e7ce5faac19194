import { type ConclaveClient } from '@conclave/client';
import { expect, it, vi } from 'vitest';
import { patience } from '../../e2e/cluster/shop-fixture.js';
import { conclaveProgram } from '../../members/member-process.js';
import { damageValue } from '../../robustness/storage-faults/state-file.js';
import { startCluster } from '../story.js';

/** A member flushes its store, and truncates its log, before it sends the first chunk of a snapshot. */
async function flush(client: ConclaveClient): Promise<void> {
  const chunks = client.cluster.snapshot()[Symbol.asyncIterator]();
  await chunks.next();
  await chunks.return?.();
}

/** Leaves a stopped follower so far behind that it needs a snapshot, which has the damaged row. */
async function outrun(others: readonly ConclaveClient[]): Promise<void> {
  const put = (): Promise<unknown> => others[0].kv.put('filler', 'v');
  await expect.poll(put, patience).toBeDefined();
  for (let batch = 0; batch < 16; batch++) await Promise.all(Array.from({ length: 500 }, put));
  await Promise.all(others.map(flush));
}

/** For a release that does not look for damaged rows. */
export function damagedRow(commit: string): void {
  it('keeps serving through a rolling upgrade with the same old row damaged on all members', async () => {
    const fixture = await startCluster(commit);
    const { members } = fixture;
    const clients = members.map((member) => fixture.client([member], { onWarning: () => undefined }));
    await clients[0].kv.put('ledger', 'balance=100');
    await clients[0].kv.put('later', 'v');
    for (const client of clients) {
      await client.kv.get('later');
      await flush(client);
    }
    await Promise.all(members.map((member) => member.stop('SIGKILL')));
    for (const member of members) await damageValue(member, 'balance=100');
    await Promise.all(members.map((member) => member.start()));

    const leader = await vi.waitFor(() => fixture.leader(), patience);
    const [first, second] = members.filter((member) => member !== leader);
    for (const member of [first, second, leader]) {
      const at = members.indexOf(member);
      await member.stop();
      if (member === first) await outrun(clients.filter((client) => client !== clients[at]));
      member.program = conclaveProgram;
      await member.start();
      await expect
        .poll(() => member.output, patience)
        .toContain(`has damaged data in ${member.dataDirectory}`);
      await expect.poll(() => clients[at].kv.put('upgraded', member.name), patience).toBeDefined();
      for (const client of clients) expect((await client.kv.get('upgraded'))?.text).toBe(member.name);
    }

    expect(first.output).toContain('installed a snapshot from the leader');
    for (const [at, member] of members.entries()) {
      await expect(clients[at].kv.get('ledger')).rejects.toThrow('restore a backup');
      expect(member.output).not.toContain('rejects requests');
      expect((await fetch(`${member.ownUrl}/readyz`)).status).toBe(200);
    }
  });
}
