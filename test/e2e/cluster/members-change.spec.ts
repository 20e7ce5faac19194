import { type etcdserverpb, membershippb } from '@conclave/protocol';
import { expect, it, onTestFinished, vi } from 'vitest';
import { RpcClient } from '../../compat/rpc-client.js';
import { type MemberProcess } from '../../members/member-process.js';
import { ClusterFixture } from './cluster-fixture.js';

const { ChangeMembersRequest, ChangeMembersResponse } = membershippb;

async function change(
  member: MemberProcess,
  changes: Partial<membershippb.ChangeMembersRequest>,
): Promise<membershippb.ChangeMembersResponse> {
  const rpc = new RpcClient(member.address);
  try {
    const request = ChangeMembersRequest.fromPartial(changes);
    const path = '/conclave.v1.Membership/ChangeMembers';
    const outcome = await rpc.call(path, request, ChangeMembersRequest, ChangeMembersResponse);
    if (!('ok' in outcome)) throw new Error(outcome.message);
    return outcome.ok;
  } finally {
    rpc.close();
  }
}

/** Retries until the cluster is ready. A failure lists every error, because a later one can hide the cause. */
async function changeWhenReady(...args: Parameters<typeof change>): ReturnType<typeof change> {
  const errors = new Set<string>();
  const attempt = () =>
    change(...args).catch((error: Error) => {
      throw new Error([...errors.add(error.message)].join('; then '));
    });
  return vi.waitFor(attempt, { interval: 200 });
}

const namesOf = (members: readonly etcdserverpb.Member[]): string[] => members.map(({ name }) => name).sort();

it('two of three members are replaced as one change while writes go on', async () => {
  const fixture = await ClusterFixture.start(3, { flags: ['--max-learners=2'] });
  onTestFinished(() => fixture.end());
  const founders = [...fixture.members];
  const leader = await vi.waitFor(() => fixture.leader(founders), { timeout: 30_000, interval: 20 });
  const [stays, goes] = founders.filter((member) => member !== leader);
  // The client uses the member that stays, because a member that leaves cannot report the outcome of its last
  // requests.
  const client = fixture.client([stays!]);
  let written = 0;
  let isWriting = true;
  const writing = (async () => {
    while (isWriting) await client.kv.put(`load/${written++}`, 'x');
  })();

  const joining = [await fixture.cluster.prepareJoining('n4'), await fixture.cluster.prepareJoining('n5')];
  const add = joining.map(({ peerUrl }) => ({ peer_urls: [peerUrl], is_learner: true }));
  const { added } = await changeWhenReady(stays!, { add });
  expect(added).toHaveLength(2);
  // Each new member gets only the founders and itself as its cluster. The other new one was added too, but is
  // not running yet.
  await Promise.all(joining.map((member) => member.start()));

  const ids = await Promise.all(
    [leader, goes!].map(async (member) => (await fixture.status(member)).header!.member_id),
  );
  const promote = added.map(({ ID }) => ID);
  const { members } = await changeWhenReady(stays!, { promote, remove: ids });
  expect(namesOf(members)).toEqual([stays!.name, 'n4', 'n5'].sort());
  // The removed members are told, and end by themselves.
  expect(await Promise.all([leader.ended(), goes!.ended()])).toEqual([0, 0]);
  await fixture.client([stays!]).kv.put('last', '1');
  isWriting = false;
  await writing;

  // The new members have all data, and form a majority without the old one.
  await stays!.stop('SIGKILL');
  const rest = fixture.client(joining);
  expect((await rest.kv.range('load/', { prefix: true, countOnly: true })).count).toBe(BigInt(written));
  await rest.kv.put('after', '2');
});
