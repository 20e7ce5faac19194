import { Buffer } from 'node:buffer';
import { etcdserverpb as pb } from '@conclave/protocol';
import { beforeEach, expect, it } from 'vitest';
import { readSmallFile, replaceSmallFile } from '../../platform/small-file.js';
import { TestCluster } from '../../replica/testing/test-cluster.js';
import { type Call, type TestMember } from '../../replica/testing/test-member.js';
import { delivered, lost } from '../../replica/testing/test-network.js';

const promotionFile = '/data/db/promotion.json';
let cluster: TestCluster;
let voter: TestMember;

beforeEach(async () => {
  cluster = await TestCluster.found(1, { promotionFile });
  voter = cluster.leader;
});

function requestAdd(
  host: string,
  { isLearner = false, allowsLearnerFirst = true, via = voter } = {},
): Call<pb.MemberAddResponse> {
  const request = { peerURLs: [`http://${host}:2380`], isLearner };
  const caller = { allowsLearnerFirst };
  return via.call('Cluster/MemberAdd', pb.MemberAddRequest, request, pb.MemberAddResponse, undefined, caller);
}

async function add(...request: Parameters<typeof requestAdd>): Promise<TestMember> {
  const { answer, error } = await cluster.answered(requestAdd(...request));
  expect(error).toBeUndefined();
  return cluster.add(answer!.member!.ID, answer!.member!.peerURLs[0]);
}

async function errorOf(call: Call<unknown>): Promise<string | undefined> {
  return (await cluster.answered(call)).error;
}

/** Advances the clock until the work is done. */
async function completed<T>(work: Promise<T>): Promise<T> {
  let isDone = false;
  void Promise.allSettled([work]).then(() => (isDone = true));
  await cluster.until(() => isDone);
  return work;
}

async function start(member: TestMember): Promise<void> {
  await cluster.restart(member);
  await completed(member.engine!.ready);
}

/** The added members, as the first voter knows them. */
function addedMembers(): pb.Member[] {
  const request = { linearizable: false };
  const { answer } = voter.call('Cluster/MemberList', pb.MemberListRequest, request, pb.MemberListResponse);
  return answer!.members.filter(({ ID }) => ID !== voter.id);
}

function roles(): Record<string, string> {
  return Object.fromEntries(
    addedMembers().map(({ peerURLs, isLearner }) => [
      new URL(peerURLs[0]).hostname,
      isLearner ? 'learner' : 'voter',
    ]),
  );
}

async function fileText(): Promise<string | undefined> {
  const bytes = await completed(readSmallFile(voter.disk!, promotionFile));
  return bytes && Buffer.from(bytes).toString();
}

it('keeps serving while the new member never starts, and forgets it after its removal', async () => {
  const { id: ID } = await add('typo');
  await cluster.run(5_000);
  expect(await errorOf(cluster.put(voter, 'k'))).toBeUndefined();
  expect(await fileText()).toBe(`{"version":1,"learner":"${ID.toString(16)}"}`);
  expect(await errorOf(requestAdd('typo'))).toBe('PeerURLExist');
  expect(await errorOf(requestAdd('b'))).toContain(`conclave member remove ${ID.toString(16)}`);

  await cluster.answered(
    voter.call('Cluster/MemberRemove', pb.MemberRemoveRequest, { ID }, pb.MemberRemoveResponse),
  );
  await cluster.run(200);
  expect(await fileText()).toBeUndefined();
  await add('b');
  expect(roles()).toEqual({ b: 'learner' });
  expect(voter.warnings).toEqual([]);
});

it('promotes the member before it is ready, so that it serves a write and the next addition at once', async () => {
  const second = await add('b');
  await cluster.run(3_000);
  await cluster.restart(second);
  await cluster.until(() => addedMembers()[0].name !== '');
  expect(roles()).toEqual({ b: 'voter' });
  await completed(second.engine!.ready);
  expect(await errorOf(cluster.put(second, 'k'))).toBeUndefined();
  await add('c', { via: second });
  expect(roles()).toEqual({ b: 'voter', c: 'voter' });
  await cluster.run(200);
  expect(await fileText()).toBeUndefined();
});

it('holds a concurrent addition until the second member votes', async () => {
  const adding = add('b');
  const third = requestAdd('c');
  await start(await adding);
  expect(await errorOf(third)).toBeUndefined();
  expect(roles()).toEqual({ b: 'voter', c: 'voter' });
});

it('promotes only that learner, beyond the learner limit and after a crash', async () => {
  const standby = await add('standby', { isLearner: true });
  await start(standby);
  expect(await errorOf(requestAdd('b', { via: standby }))).toBe('NotSupportedForLearner');
  const second = await add('b');
  voter.kill();
  await start(voter);
  await start(second);
  await cluster.run(3_000);
  expect(roles()).toEqual({ standby: 'learner', b: 'voter' });
});

it('does not promote a member that responds but cannot store the data', async () => {
  const second = await add('b');
  cluster.network.fateOf = () => lost;
  await cluster.restart(second);
  const resume = second.stallDisk();
  cluster.network.fateOf = () => delivered;
  await cluster.run(3_000);
  expect(roles()).toEqual({ b: 'learner' });
  resume();
  await completed(second.engine!.ready);
  expect(roles()).toEqual({ b: 'voter' });
});

it('adds nothing if the ID cannot be saved', async () => {
  voter.disk!.faultOf = ({ path }) =>
    path.startsWith(promotionFile) ? { kind: 'error', code: 'EIO' } : undefined;
  expect(await errorOf(requestAdd('b'))).toMatch(/EIO.*nothing was changed/);
  expect(roles()).toEqual({});
  voter.disk!.faultOf = undefined;
  await add('b');
});

it('accepts a retry after a crash between saving the ID and adding the member', async () => {
  voter.diskMs = 20;
  requestAdd('b');
  await cluster.until(() => voter.disk!.model.list('/data/db').includes('promotion.json'));
  voter.kill();
  voter.diskMs = 0.05;
  await start(voter);
  expect(roles()).toEqual({});
  await start(await add('b'));
  expect(roles()).toEqual({ b: 'voter' });
});

it.each(['{"version":1,"lear', '{"version":2,"learner":"ID"}', '{"version":1,"learner":"-ID"}'])(
  'warns and leaves the promotion to the operator if the file is %s',
  async (content) => {
    const second = await add('b');
    const bytes = Buffer.from(content.replace('ID', second.id.toString(16)));
    await completed(replaceSmallFile(voter.disk!, promotionFile, bytes));
    voter.kill();
    await start(voter);
    await start(second);
    expect(roles()).toEqual({ b: 'learner' });
    expect(voter.warnings).toContainEqual(expect.stringContaining('conclave member promote'));
  },
);

it("adds a voter through etcd's API, and logs once a minute that it never started", async () => {
  const warnings = (): string[] => voter.warnings.filter((line) => line.startsWith('no quorum'));
  const second = await add('b', { allowsLearnerFirst: false });
  expect(roles()).toEqual({ b: 'voter' });
  await cluster.run(70_000);
  expect(warnings()).toHaveLength(2);
  expect(warnings()[0]).toContain(`${second.id.toString(16)} (http://b:2380) was added but never started`);
  expect(warnings()[0]).toContain('--recover-member=m1');

  await start(second);
  second.kill();
  await cluster.run(10_000);
  expect(warnings()).toHaveLength(2);
});

it('suggests no recovery while another voter may have a quorum', async () => {
  await start(await add('b'));
  await add('c');
  await cluster.run(10_000);
  expect(voter.warnings).toEqual([]);
  cluster.network.isolate(voter.id);
  await cluster.run(10_000);
  expect(voter.warnings.join()).toMatch(/c:2380\) was added but never started.*bring back the other voters/);
  expect(voter.warnings.join()).not.toContain('--recover-member');
});
