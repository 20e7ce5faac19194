import { createClient } from '@conclave/client';
import { expect, it, onTestFinished, vi } from 'vitest';
import { MemberProcess } from '../../members/member-process.js';
import { ClusterFixture } from './cluster-fixture.js';

const keys = 300;
const forcing = { CONCLAVE_FORCE_NEW_CLUSTER: 'true', CONCLAVE_RESTORE_GRACE: '0s' };

async function names({ url }: MemberProcess): Promise<string[]> {
  await using client = createClient({ endpoints: [url] });
  const { members } = await client.cluster.call('memberList', { linearizable: true });
  return members.map(({ name }) => name).sort();
}

it('a survivor goes on alone with all that was acknowledged, refuses the others, and gets new members', async () => {
  const fixture = await ClusterFixture.start(3);
  onTestFinished(() => fixture.end());
  const [survivor, ...lost] = fixture.members;
  const client = fixture.client();
  await Promise.all(Array.from({ length: keys }, (_, n) => client.kv.put(`key/${n}`, `value ${n}`)));
  // A majority may have committed entries that the survivor does not have. This read makes sure that it has
  // all of them.
  expect((await fixture.client([survivor]).kv.range('key/', { prefix: true })).entries).toHaveLength(keys);
  await Promise.all(lost.map((member) => member.stop('SIGKILL')));
  await survivor.stop('SIGKILL');

  survivor.environment = forcing;
  await survivor.start();
  const { entries } = await fixture.client([survivor]).kv.range('key/', { prefix: true });
  expect(new Map(entries.map(({ key, text }) => [key.toString(), text]))).toEqual(
    new Map(Array.from({ length: keys }, (_, n) => [`key/${n}`, `value ${n}`])),
  );
  await fixture.client([survivor]).kv.put('alone', '1');
  // The revision is now a time in microseconds, so it exceeds every fencing token of the lost members.
  expect((await fixture.client([survivor]).kv.get('alone'))?.modRevision).toBeGreaterThan(10n ** 15n);
  expect(await names(survivor)).toEqual(['m1']);

  // A former member that returns is told that it was removed.
  expect(await lost[0]!.startExpectingEnd()).toBe(0);
  expect(lost[0]!.output).toMatch(
    /was removed from the cluster by a forced recovery.* Keep its data directory/,
  );

  // The flag is left over from now on.
  await survivor.stop('SIGTERM');
  await survivor.start();
  const joined: MemberProcess[] = [];
  for (const former of fixture.members.splice(1)) await former.remove();
  const { cluster } = fixture.client([survivor]);
  for (const name of ['n2', 'n3']) {
    const member = await fixture.cluster.prepareJoining(name);
    // The existing voters must have been connected for a while before another one can be added.
    await vi.waitFor(() => cluster.call('memberAdd', { peerURLs: [member.peerUrl], isLearner: false }));
    await member.start();
    joined.push(member);
  }
  expect(await names(survivor)).toEqual(['m1', 'n2', 'n3']);
  // The three members tolerate the loss of any one, including the survivor.
  await survivor.stop('SIGKILL');
  const rest = fixture.client(joined);
  await rest.kv.put('after', '2');
  expect((await rest.kv.range('key/', { prefix: true, countOnly: true })).count).toBe(BigInt(keys));

  // The leftover flag removes no member, so the write that the survivor missed stays.
  await survivor.start();
  expect(await names(survivor)).toEqual(['m1', 'n2', 'n3']);
  expect((await fixture.client([survivor]).kv.get('after'))?.text).toBe('2');
  expect(survivor.output).toContain('this member was already recovered');

  // After a start without the flag, it recovers from the next quorum loss.
  await survivor.stop('SIGKILL');
  survivor.environment = {};
  await survivor.start();
  await Promise.all([survivor, ...joined].map((member) => member.stop('SIGKILL')));
  survivor.environment = forcing;
  await survivor.start();
  expect(await names(survivor)).toEqual(['m1']);
});

it('a member without data is told what the flag is for', async () => {
  const member = await MemberProcess.create('conclave', { flags: ['--force-new-cluster'] });
  onTestFinished(() => member.remove());
  expect(await member.startExpectingEnd()).toBe(1);
  expect(member.output).toMatch(/--force-new-cluster needs the data of a surviving member.* is empty/);
});
