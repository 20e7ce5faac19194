import { type Claim, type NameScope, type Queue, type Since } from '@conclave/center-api';
import { type ScopeFolder } from '@conclave/config-model';
import { type ConfigSession } from '../config/base/session.js';
import { utcTime } from '../config/base/times.js';
import { positiveInteger } from '../config/base/words.js';
import { tableLines } from '../table.js';
import { type ListFlags, readPages } from './name-lists.js';
import { findId, idOf, type NameFlags } from './name-scopes.js';

/** Keeps the tables narrow. `--json` has all names. */
const namesShown = 3;

interface ForceFlags extends NameFlags {
  readonly token: string;
  readonly reason: string;
}

type List = (session: ConfigSession, text: string | undefined, flags: ListFlags) => Promise<void>;

export function listQueues(kind: 'locks' | 'elections'): List {
  const titles = kind === 'locks' ? ['HOLDER', 'TOKEN', 'WAITERS'] : ['LEADER', 'TERM', 'CANDIDATES'];
  return async (session, text, flags) => {
    const filter = { contended: flags.contended === true };
    const page = await readPages(session, text, flags, (query, isFiltered) =>
      session.center.coordination[kind]({ ...query, ...(isFiltered && filter) }),
    );
    const rows = page.items.map((queue) => {
      const holder = queue.claims.find(({ isHolder }) => isHolder);
      const more = queue.holderCount > 1 ? ` +${queue.holderCount - 1}` : '';
      const held = holder === undefined ? ['-', '-'] : [claimantText(holder) + more, holder.token];
      const since = holder === undefined ? '-' : sinceText(holder.since);
      return [queue.name, scopeText(queue.scope), ...held, String(queue.waiterCount), since, etcdName(queue)];
    });
    session.show(page, () => tableLines(['NAME', 'SCOPE', ...titles, 'SINCE (UTC)', 'ETCD NAME'], rows));
  };
}

export const listServices: List = async (session, text, flags) => {
  const page = await readPages(session, text, flags, (query) => session.center.coordination.services(query));
  const rows = page.items.map(({ name, scope, instanceId, address, isHealthy, since }) => {
    const state = isHealthy === undefined ? 'unknown format' : isHealthy ? 'healthy' : 'unhealthy';
    return [name, scopeText(scope), instanceId, address, state, sinceText(since)];
  });
  session.show(page, () =>
    tableLines(['NAME', 'SCOPE', 'INSTANCE', 'ADDRESS', 'STATE', 'SINCE (UTC)'], rows),
  );
};

export async function showLock(session: ConfigSession, name: string, flags: NameFlags): Promise<void> {
  const { coordination } = session.center;
  const id = await findId(session, lockFolder(flags), name, flags, (query) => coordination.locks(query));
  const lock = await coordination.lock(id);
  session.show(lock, () => queueLines(lock));
}

export async function showElection(session: ConfigSession, name: string, flags: NameFlags): Promise<void> {
  const { coordination } = session.center;
  const id = await findId(session, 'elections', name, flags, (query) => coordination.elections(query));
  const election = await coordination.election(id);
  const rows = election.formerLeaders.map(({ value, token, since, lastSeenAt }) => [
    value,
    token,
    sinceText(since),
    utcTime(lastSeenAt),
  ]);
  const former =
    rows.length === 0
      ? []
      : ['', ...tableLines(['FORMER LEADER', 'TERM', 'SINCE (UTC)', 'LAST SEEN (UTC)'], rows)];
  session.show(election, () => [...queueLines(election), ...former]);
}

export function forceRelease(session: ConfigSession, name: string, flags: ForceFlags): Promise<void> {
  return removeHolder(session, lockFolder(flags), name, flags);
}

export function stepDown(session: ConfigSession, name: string, flags: ForceFlags): Promise<void> {
  return removeHolder(session, 'elections', name, flags);
}

async function removeHolder(
  session: ConfigSession,
  folder: ScopeFolder,
  name: string,
  flags: ForceFlags,
): Promise<void> {
  const token = BigInt(positiveInteger('--token', flags.token)).toString();
  const request = { id: idOf(session, folder, name, flags), token, reason: flags.reason };
  await session.center.coordination[folder === 'elections' ? 'stepDown' : 'forceRelease'](request);
  session.show(request, () => [
    `removed token ${token} from '${name}'; its process may still be running, and only a fencing check rejects its writes`,
  ]);
}

function lockFolder({ rwlock }: NameFlags): ScopeFolder {
  return rwlock === true ? 'rwlocks' : 'locks';
}

function queueLines(queue: Queue): readonly string[] {
  const { kind, claims, holderCount, waiterCount, limits = [] } = queue;
  const [first, others] = kind === 'election' ? ['leader', 'candidate'] : ['holder', 'waiter'];
  const rows = claims.map((claim) => {
    const { isHolder, token, since, lease } = claim;
    const remaining =
      lease === undefined ? 'none' : `${lease.id} (${lease.remainingSeconds}s of ${lease.grantedSeconds}s)`;
    return [isHolder ? first : others, claimantText(claim), token, sinceText(since), remaining];
  });
  const more = holderCount + waiterCount - claims.length;
  return [
    ...(kind === 'rwlock' ? [] : [`etcd name: ${queue.id}`]),
    ...(limits.length > 1
      ? [`clients disagree about the limit (${limits.join(', ')}); use the same limit in all of them`]
      : []),
    ...(rows.length === 0
      ? [`'${queue.name}' has no ${first}`]
      : tableLines(['STATE', 'CLIENT', 'TOKEN', 'SINCE (UTC)', 'LEASE'], rows)),
    ...(more > 0 ? [`${more} more are not shown`] : []),
  ];
}

function etcdName({ kind, id }: Queue): string {
  return kind === 'rwlock' ? '-' : id;
}

function claimantText({ instance, value, mode, limit, otherNames, migrationKey }: Claim): string {
  const notes = [
    mode,
    limit === undefined ? undefined : `semaphore, limit ${limit}`,
    otherNames === undefined ? undefined : `with ${namesText(otherNames)}`,
    migrationKey === undefined ? undefined : 'migrating',
  ].filter((note) => note !== undefined);
  const client = instance === undefined ? value || 'unidentified' : `${instance.app}/${instance.instance}`;
  return notes.length === 0 ? client : `${client} (${notes.join(', ')})`;
}

function namesText(names: readonly string[]): string {
  const more = names.length - namesShown;
  return [...names.slice(0, namesShown), ...(more > 0 ? [`${more} more`] : [])].join(' + ');
}

export function scopeText({ kind, app, keyPrefix }: NameScope): string {
  return `${kind} ${app ?? keyPrefix ?? ''}`.trim();
}

function sinceText({ at, isStartObserved }: Since): string {
  return `${isStartObserved ? '' : 'at least '}${utcTime(at)}`;
}
