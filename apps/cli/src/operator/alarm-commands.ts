import { formatBytes } from '@conclave/config-model';
import { type Command } from 'commander';
import { tableLines } from '../table.js';
import { hexId, parseInteger } from './arguments.js';
import { type DefineCommand } from './define-command.js';
import { describeFailure, isSdkError } from './failures.js';
import { knownMembers, memberAddresses } from './members.js';
import { type OperatorSession } from './session.js';

interface Alarm {
  readonly memberId: string;
  readonly alarm: string;
}

interface Usage {
  readonly endpoint: string;
  readonly usedBytes: number;
  /** Null when the member has no quota or does not report it. */
  readonly quotaBytes: number | null;
}

const nearQuota = 0.8;
const moreSpace =
  'delete keys with `conclave del`, or restart the members with a higher --quota-backend-bytes';

export function addAlarmCommands(program: Command, define: DefineCommand): void {
  const alarm = program.command('alarm').description('list and clear alarms, and recover a full store');
  define(alarm, 'list', 'list the active alarms', async (session) =>
    showAlarms(session, await alarms(session)),
  );
  define(alarm, 'disarm', 'clear all alarms and list them', async (session) =>
    showAlarms(session, await alarms(session, () => true)),
  );
  define(alarm, 'recover', 'free space by discarding old revisions, then clear the NOSPACE alarm', recover);
  define(program, 'compact', 'discard the history before a revision', compact)
    .alias('compaction')
    .argument('<revision>', 'oldest revision to keep', parseInteger)
    .option('--physical', 'wait until the space is free');
}

/** Lists all alarms. With `shouldClear`, clears those that match and lists only them. */
async function alarms(
  { client }: OperatorSession,
  shouldClear?: (name: string) => boolean,
): Promise<Alarm[]> {
  const { AlarmType, AlarmRequest_AlarmAction: Action } = (await import('@conclave/protocol')).etcdserverpb;
  const active = await client.cluster.call('alarm', {
    action: Action.GET,
    memberID: 0n,
    alarm: AlarmType.NONE,
  });
  const listed: Alarm[] = [];
  for (const { memberID, alarm } of active.alarms) {
    if (shouldClear?.(AlarmType[alarm]) === false) continue;
    if (shouldClear) await client.cluster.call('alarm', { action: Action.DEACTIVATE, memberID, alarm });
    listed.push({ memberId: hexId(memberID), alarm: AlarmType[alarm] });
  }
  return listed;
}

function showAlarms(session: OperatorSession, listed: readonly Alarm[]): void {
  const rows = listed.map(({ memberId, alarm }) => [memberId, alarm]);
  session.show(listed, rows.length === 0 ? [] : tableLines(['MEMBER', 'ALARM'], rows));
}

async function compact(
  session: OperatorSession,
  revision: bigint,
  { physical = false }: { readonly physical?: boolean },
): Promise<void> {
  await session.client.kv.compact(revision, { physical, ...(physical ? session.maintenance : {}) });
  session.show({ revision }, [`compacted revision ${revision}`]);
}

/** Every step can be repeated, so the command can run again after a failure. */
async function recover(session: OperatorSession): Promise<void> {
  const { client, terminal } = session;
  const { revision } = await client.kv.range('\0', { countOnly: true });
  terminal.tell(`discarding the history before revision ${revision}`);
  await client.kv.compact(revision).catch((error: unknown) => {
    if (!isSdkError(error) || error.code !== 'compacted') throw error;
  });
  const members = await freeSpace(session);
  const full = members.find((usage) => fractionOf(usage) >= 1);
  if (full !== undefined)
    throw new Error(
      `the store is still full (${usageLine(full)}); ${moreSpace}, then run this command again`,
    );
  const cleared = await alarms(session, (name) => name === 'NOSPACE');
  session.show({ revision, members, cleared }, [
    ...members.map(usageLine),
    cleared.length === 0 ? 'no NOSPACE alarm was active' : 'NOSPACE alarm cleared',
  ]);
  if (members.some((usage) => fractionOf(usage) >= nearQuota))
    terminal.tell(`warning: the store is still nearly full; ${moreSpace}`);
  else if (cleared.length > 0)
    terminal.tell(
      'to prevent a recurrence, start every member with --auto-compaction-retention=1h, and check its disk: this command frees no disk space',
    );
}

/** An unreachable member does not block the recovery: it applies the compaction from the log. */
async function freeSpace(session: OperatorSession): Promise<Usage[]> {
  const { client, terminal } = session;
  const addressOf = await memberAddresses(session);
  const usages: Usage[] = [];
  for (const member of await knownMembers(session)) {
    const endpoint = addressOf(member);
    if (endpoint === undefined || member.isLearner) continue;
    terminal.tell(`freeing space on ${endpoint}`);
    try {
      // A linearizable request makes the member apply the compaction first.
      await client.cluster.call('memberList', { linearizable: true }, { endpoint });
      await client.cluster.call('defragment', {}, { endpoint, ...session.maintenance });
      const { dbSizeInUse, dbSizeQuota } = await client.cluster.call('status', {}, { endpoint });
      usages.push({
        endpoint,
        usedBytes: Number(dbSizeInUse),
        quotaBytes: dbSizeQuota > 0n ? Number(dbSizeQuota) : null,
      });
    } catch (error) {
      terminal.tell(`warning: skipped ${endpoint}: ${describeFailure(error)}`);
    }
  }
  if (usages.length === 0) throw new Error('no member could free space; the alarms were not changed');
  return usages;
}

function fractionOf({ usedBytes, quotaBytes }: Usage): number {
  return quotaBytes === null ? 0 : usedBytes / quotaBytes;
}

function usageLine({ endpoint, usedBytes, quotaBytes }: Usage): string {
  return `${endpoint} uses ${formatBytes(usedBytes)}${quotaBytes === null ? '' : ` of ${formatBytes(quotaBytes)}`}`;
}
