import { type MemberInfo } from '@conclave/client';
import { formatBytes } from '@conclave/config-model';
import { type Command } from 'commander';
import { exitCodes } from '../exit-codes.js';
import { tableLines } from '../table.js';
import { hexId, parseInteger } from './arguments.js';
import { type DefineCommand } from './define-command.js';
import { mayBeOutage } from './failures.js';
import { knownMembers, memberAddress, type RespondingEndpoints, respondingEndpoints } from './members.js';
import { type OperatorSession } from './session.js';
import { type EndpointStatus, requireSameCluster } from './split-check.js';

interface EndpointFlags {
  readonly cluster?: boolean;
}

/** The result for one endpoint, as JSON fields and as table cells. */
interface Report {
  readonly fields: object;
  readonly cells: readonly string[];
  /** Fails the command although the endpoint has a row. */
  readonly isFailure?: boolean;
}

/** The endpoints of `status` and `health`, and a check that throws if one belongs to another cluster. */
interface StatusTargets {
  readonly endpoints: readonly string[];
  readonly verify: (endpoint: string, status: EndpointStatus) => Promise<void>;
}

export function addEndpointCommands(program: Command, define: DefineCommand): void {
  const statusHelp = 'print the role, revision and store size of each endpoint';
  const endpoint = program
    .command('endpoint')
    .description('check the status, health or data hash of members');
  const commands = [
    define(program, 'status', statusHelp, status),
    define(endpoint, 'status', statusHelp, status),
    define(endpoint, 'health', 'check that each endpoint has quorum and no alarm', health),
    define(endpoint, 'hashkv', 'print a hash of the key history of each endpoint', hashKv).option(
      '--rev <revision>',
      'hash up to this revision (default: the current one)',
      parseInteger,
    ),
    define(program, 'defrag', 'finish pending compaction on each endpoint', defragment),
  ];
  // `conclave status` is the listed form.
  endpoint.configureHelp({
    visibleCommands: (group) => group.commands.filter((command) => command.name() !== 'status'),
  });
  for (const command of commands) command.option('--cluster', 'include all members, not only --endpoints');
}

async function status(session: OperatorSession, flags: EndpointFlags): Promise<number> {
  const header = ['ID', 'ROLE', 'VERSION', 'IN USE', 'QUOTA', 'REVISION', 'TERM', 'INDEX', 'ERRORS'];
  const { endpoints, verify } = await statusTargets(session, flags);
  const inspect = async (endpoint: string): Promise<Report> => {
    const response = await session.client.cluster.call('status', {}, { endpoint });
    await verify(endpoint, response);
    const { leader, version, raftTerm, raftIndex, dbSizeInUse, dbSizeQuota, errors } = response;
    const { member_id: id = 0n, cluster_id: clusterId = 0n, revision = 0n } = response.header ?? {};
    const role = response.isLearner ? 'learner' : leader === id ? 'leader' : 'follower';
    const fields = {
      ...{ id: hexId(id), clusterId: hexId(clusterId), leaderId: leader === 0n ? null : hexId(leader) },
      ...{ role, version, revision, raftTerm, raftIndex, appliedIndex: response.raftAppliedIndex },
      ...{ fileBytes: Number(response.dbSize), usedBytes: Number(dbSizeInUse) },
      ...{ quotaBytes: dbSizeQuota > 0n ? Number(dbSizeQuota) : null, errors },
    };
    const sizes = [formatBytes(dbSizeInUse), dbSizeQuota > 0n ? formatBytes(dbSizeQuota) : '-'];
    const counters = [revision, raftTerm, raftIndex].map(String);
    return { fields, cells: [hexId(id), role, version, ...sizes, ...counters, problemsOf(errors)] };
  };
  return report(session, endpoints, header, (endpoint) =>
    inspect(endpoint).catch(async (error: unknown) => {
      const row = flags.cluster && mayBeOutage(error) ? await departedStatus(session, endpoint) : undefined;
      if (row === undefined) throw error;
      return row;
    }),
  );
}

/** A member that is out of service checks no password, so its row has only what is known without its status. */
async function departedStatus(session: OperatorSession, endpoint: string): Promise<Report | undefined> {
  const departure = await session.departureOf(endpoint);
  if (departure === undefined) return undefined;
  const { cause, isInDoubt } = departure;
  const member = (await knownMembers(session)).find(({ clientUrls }) => clientUrls.includes(endpoint));
  const id = member && hexId(member.id);
  return {
    fields: { id, errors: [cause], ...(isInDoubt ? { error: cause } : {}) },
    cells: [id ?? '-', ...Array<string>(7).fill('-'), cause],
    isFailure: isInDoubt,
  };
}

async function health(session: OperatorSession, flags: EndpointFlags): Promise<number> {
  const { client, terminal } = session;
  const { endpoints, verify } = await statusTargets(session, flags);
  return report(session, endpoints, ['HEALTH', 'LATENCY'], async (endpoint) => {
    const startedAt = terminal.now();
    const response = await client.cluster.call('status', {}, { endpoint });
    const { errors, isLearner } = response;
    if (errors.length > 0) {
      const isLeaderless = errors.some((error) => error.includes('no leader'));
      const outage = isLeaderless
        ? ((await session.outageOf([endpoint], endpoints)) ?? 'check the other members')
        : [];
      throw new Error(['unhealthy: ' + problemsOf(errors), outage, remediesOf(errors)].flat().join('; '));
    }
    // A learner rejects linearizable requests.
    if (!isLearner) await client.cluster.call('memberList', { linearizable: true }, { endpoint });
    const latencyMs = Math.round(terminal.now() - startedAt);
    await verify(endpoint, response);
    return { fields: { healthy: true, latencyMs }, cells: ['healthy', `${latencyMs} ms`] };
  });
}

/** Members report alarms with decimal IDs, but every command takes hexadecimal ones. */
function problemsOf(errors: readonly string[]): string {
  const alarm = /^memberID:(\d+) +alarm:(\w+) *$/;
  const reword = (_: string, id: string, kind: string): string =>
    `${kind} alarm on member ${hexId(BigInt(id))}`;
  return errors.map((error) => error.replace(alarm, reword)).join('; ');
}

function remediesOf(errors: readonly string[]): readonly string[] {
  const remedies = {
    NOSPACE: 'the store is full; run `conclave alarm recover`',
    CORRUPT: 'follow "Data corruption" in the troubleshooting guide',
  };
  return Object.entries(remedies).flatMap(([problem, remedy]) =>
    errors.some((error) => error.includes(problem)) ? [remedy] : [],
  );
}

async function hashKv(
  session: OperatorSession,
  flags: EndpointFlags & { readonly rev?: bigint },
): Promise<number> {
  const { cluster } = session.client;
  const endpoints = await voterEndpoints(session, flags);
  const revision = flags.rev || (await commonRevision(session, endpoints));
  return report(session, endpoints, ['HASH', 'REVISION', 'COMPACT REVISION'], async (endpoint) => {
    const response = await cluster.call('hashKv', { revision }, { endpoint, ...session.maintenance });
    const { hash, compact_revision: compactRevision } = response;
    return {
      fields: { hash, revision, compactRevision },
      cells: [hash, revision, compactRevision].map(String),
    };
  });
}

/** Hashes are comparable only at one revision, and every member must have reached it. */
async function commonRevision({ client }: OperatorSession, endpoints: readonly string[]): Promise<bigint> {
  const statuses = await Promise.allSettled(
    endpoints.map((endpoint) => client.cluster.call('status', {}, { endpoint })),
  );
  const revisions = statuses.flatMap((each) =>
    each.status === 'fulfilled' ? (each.value.header?.revision ?? []) : [],
  );
  return revisions.reduce((lowest, each) => (each < lowest ? each : lowest), revisions[0] ?? 0n);
}

async function defragment(session: OperatorSession, flags: EndpointFlags): Promise<number> {
  const { cluster } = session.client;
  // etcd blocks while it defragments, so only one member at a time does.
  let previous: Promise<unknown> = Promise.resolve();
  return report(session, await voterEndpoints(session, flags), ['IN USE'], async (endpoint) => {
    const done = previous.then(() => cluster.call('defragment', {}, { endpoint, ...session.maintenance }));
    previous = done.catch(() => undefined);
    await done;
    const { dbSizeInUse } = await cluster.call('status', {}, { endpoint });
    return { fields: { usedBytes: Number(dbSizeInUse) }, cells: [formatBytes(dbSizeInUse)] };
  });
}

async function statusTargets(session: OperatorSession, { cluster }: EndpointFlags): Promise<StatusTargets> {
  if (!cluster) return { endpoints: session.endpoints, verify: () => Promise.resolve() };
  const members = await knownMembers(session);
  const given = await respondingEndpoints(session);
  const listed = addressesOf(session, members, given);
  // The list may come from a member that has split off, and then omits the other given endpoints.
  const unlisted = [...given.byMember.values(), ...given.unidentified].filter(
    (endpoint) => !listed.includes(endpoint),
  );
  return {
    endpoints: [...listed, ...unlisted],
    verify: (endpoint, response) => requireSameCluster(session, members, endpoint, response),
  };
}

async function voterEndpoints(
  session: OperatorSession,
  { cluster }: EndpointFlags,
): Promise<readonly string[]> {
  if (!cluster) return session.endpoints;
  const voters = (await knownMembers(session)).filter(({ isLearner }) => !isLearner);
  return addressesOf(session, voters, await respondingEndpoints(session));
}

function addressesOf(
  session: OperatorSession,
  members: readonly MemberInfo[],
  given: RespondingEndpoints,
): readonly string[] {
  const addressOf = (member: MemberInfo): string | undefined => memberAddress(member, given);
  for (const { id } of members.filter((member) => addressOf(member) === undefined))
    session.terminal.tell(`warning: member ${hexId(id)} has not started yet`);
  return members.flatMap((member) => addressOf(member) ?? []);
}

/** Prints a row for each endpoint. A failure does not hide the other rows, but sets the exit code. */
async function report(
  session: OperatorSession,
  endpoints: readonly string[],
  header: readonly string[],
  inspect: (endpoint: string) => Promise<Report>,
): Promise<number> {
  const results = await Promise.all(
    endpoints.map(async (endpoint) => {
      try {
        const { fields, cells, isFailure } = await inspect(endpoint);
        return { json: { endpoint, ...fields }, row: [endpoint, ...cells], isFailure };
      } catch (caught) {
        const error = await session.explain(caught, [endpoint], endpoints);
        session.terminal.tell(`${endpoint}: ${error}`);
        return { json: { endpoint, error }, isFailure: true };
      }
    }),
  );
  const rows = results.flatMap(({ row }) => (row === undefined ? [] : [row]));
  session.show(
    results.map(({ json }) => json),
    rows.length === 0 ? [] : tableLines(['ENDPOINT', ...header], rows),
  );
  return results.some(({ isFailure }) => isFailure) ? exitCodes.failed : exitCodes.done;
}
