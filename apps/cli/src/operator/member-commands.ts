import { type InternalCallOptions } from '@conclave/client/internal';
import { type etcdserverpb } from '@conclave/protocol';
import { type Command } from 'commander';
import { UsageError } from '../exit-codes.js';
import { tableLines } from '../table.js';
import { type ConsistencyFlags, consistencyOption, hexId, parseList } from './arguments.js';
import { type DefineCommand } from './define-command.js';
import { findMember, memberAddresses, viaOtherVoter } from './members.js';
import { type OperatorSession } from './session.js';

interface PeerFlags {
  readonly peerUrls: string[];
  readonly learner?: boolean;
}

interface UpdateFlags {
  readonly peerUrls: string[];
  readonly force?: boolean;
}

export function addMemberCommands(program: Command, define: DefineCommand): void {
  const member = program.command('member').description('list, add and remove cluster members');
  const peerUrls = ['--peer-urls <list>', 'comma-separated peer URLs of the member', parseList] as const;
  const idOrName = ['<member>', 'member ID or name'] as const;
  define(member, 'list', 'list the members', list).addOption(consistencyOption());
  define(member, 'add <name>', 'add a member and print the flags for its first start', add)
    .requiredOption(...peerUrls)
    .option('--learner', 'add a non-voting member that you promote later');
  define(member, 'promote', 'promote a learner to a voting member', promote).argument(...idOrName);
  define(member, 'update', 'change the peer URLs of a member', update)
    .argument(...idOrName)
    .requiredOption(...peerUrls)
    .option('--force', 'update a running voter even if the cluster loses its quorum');
  define(member, 'remove', 'remove a member from the cluster', remove).argument(...idOrName);
  define(program, 'move-leader', 'transfer leadership to another member', moveLeader).argument(...idOrName);
}

async function list(session: OperatorSession, { consistency }: ConsistencyFlags): Promise<void> {
  const members = await session.client.cluster.members({ linearizable: consistency === 'l' });
  const rows = members.map(({ id, name, peerUrls, clientUrls, isLearner }) => [
    hexId(id),
    name === '' ? 'unstarted' : 'started',
    name,
    isLearner ? 'learner' : 'voter',
    peerUrls.join(','),
    clientUrls.join(','),
  ]);
  session.show(
    members.map((member) => ({ ...member, id: hexId(member.id) })),
    tableLines(['ID', 'STATUS', 'NAME', 'ROLE', 'PEER URLS', 'CLIENT URLS'], rows),
  );
}

async function add(
  session: OperatorSession,
  name: string,
  { peerUrls, learner = false }: PeerFlags,
): Promise<void> {
  if (!/^[^\s,=]+$/.test(name))
    throw new UsageError('a member name must not be empty or contain spaces, commas or equals signs');
  const request = { peerURLs: peerUrls, isLearner: learner };
  const response = await session.client.cluster.call('memberAdd', request, await learnerFirst());
  const isLearnerNow = response.member?.isLearner === true;
  const promotionPending = isLearnerNow && !learner;
  if (!isLearnerNow) warnAboutQuorum(session, response.members);
  const id = response.member?.ID ?? 0n;
  const initialCluster = response.members
    .flatMap((member) =>
      member.peerURLs.map((url) => `${member.ID === id ? name : member.name || hexId(member.ID)}=${url}`),
    )
    .join(',');
  // `isLearner` is the requested role, from which a script concludes whether it must promote the member.
  const result = { id: hexId(id), name, peerUrls, isLearner: learner, initialCluster };
  session.show(promotionPending ? { ...result, promotionPending } : result, [
    `member ${hexId(id)} added; start it with an empty data directory and these flags:`,
    `  --name=${name}`,
    `  --initial-advertise-peer-urls=${peerUrls.join(',')}`,
    `  --initial-cluster=${initialCluster}`,
    '  --initial-cluster-state=existing',
  ]);
  if (promotionPending)
    session.terminal.tell(
      'the cluster has one voter, so the member joins as a learner and is promoted automatically once it has caught up',
    );
}

/** Lets a cluster of one voter add a learner instead of a voter. The response shows whether it did. */
async function learnerFirst(): Promise<InternalCallOptions> {
  const { extraMetadata } = await import('@conclave/client/internal');
  const { learnerFirstMetadata } = await import('@conclave/protocol');
  return { [extraMetadata]: { [learnerFirstMetadata]: 'true' } };
}

/** A new voter counts toward the quorum before it runs. The server itself rejects it while voters are disconnected. */
function warnAboutQuorum(session: OperatorSession, members: readonly etcdserverpb.Member[]): void {
  const voters = members.filter(({ isLearner }) => !isLearner);
  const started = voters.filter(({ name }) => name !== '').length;
  const quorum = Math.floor(voters.length / 2) + 1;
  if (started >= quorum) return;
  session.terminal.tell(
    `warning: a new voter raises the quorum to ${quorum} with only ${started} started, so writes stop until it runs; ` +
      'to avoid this outage, add members with --learner, then run `conclave member promote`',
  );
}

async function promote(session: OperatorSession, idOrName: string): Promise<void> {
  const { id } = await findMember(session, idOrName);
  await session.client.cluster.call('memberPromote', { ID: id });
  session.show({ id: hexId(id) }, [`member ${hexId(id)} promoted`]);
}

async function update(
  session: OperatorSession,
  idOrName: string,
  { peerUrls, force = false }: UpdateFlags,
): Promise<void> {
  const { id } = await findMember(session, idOrName);
  const options = force ? {} : await keepQuorum();
  await session.client.cluster.call('memberUpdate', { ID: id, peerURLs: peerUrls }, options);
  session.show({ id: hexId(id), peerUrls }, [`member ${hexId(id)} updated`]);
}

/** Makes the server reject an update that would cut off a voter that the quorum needs. */
async function keepQuorum(): Promise<InternalCallOptions> {
  const { extraMetadata } = await import('@conclave/client/internal');
  const { keepQuorumMetadata } = await import('@conclave/protocol');
  return { [extraMetadata]: { [keepQuorumMetadata]: 'true' } };
}

async function remove(session: OperatorSession, idOrName: string): Promise<void> {
  const { id } = await findMember(session, idOrName);
  await session.client.cluster.call('memberRemove', { ID: id }, await viaOtherVoter(session, id));
  session.show({ id: hexId(id) }, [`member ${hexId(id)} removed`]);
}

async function moveLeader(session: OperatorSession, idOrName: string): Promise<void> {
  const { cluster } = session.client;
  const { id } = await findMember(session, idOrName);
  const addressOf = await memberAddresses(session);
  const { leader: leaderId } = await cluster.call('status', {});
  const leader = (await cluster.members()).find((member) => member.id === leaderId);
  const endpoint = leader && addressOf(leader);
  if (endpoint === undefined) throw new Error('the cluster has no leader; nothing was changed; retry');
  const [from, to] = [hexId(leaderId), hexId(id)];
  if (from === to) return session.show({ from, to }, [`member ${to} is already the leader`]);
  await cluster.call('moveLeader', { targetID: id }, { endpoint });
  session.show({ from, to }, [`leadership transferred from ${from} to ${to}`]);
}
