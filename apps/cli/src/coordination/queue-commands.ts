import {
  type Claim,
  type NamePage,
  type NameQuery,
  type NameScope,
  type Queue,
  type Since,
} from '@conclave/center-api';
import { type Scope, scopedNamePrefix, type ScopeFolder } from '@conclave/config-model';
import { requireEnv } from '../config/known-names.js';
import { type ConfigSession } from '../config/session.js';
import { utcTime } from '../config/status-commands.js';
import { positiveInteger } from '../config/words.js';
import { UsageError } from '../exit-codes.js';
import { tableLines } from '../table.js';

const pageMax = 100;
/** Keeps the tables narrow. `--json` has all names. */
const namesShown = 3;

export interface ListFlags {
  readonly app?: string;
  readonly limit: string;
  readonly contended?: boolean;
}

export interface NameFlags {
  readonly app?: string;
  readonly scope?: 'env' | 'global';
  readonly keyPrefix?: string;
  readonly rwlock?: boolean;
}

interface ForceFlags extends NameFlags {
  readonly token: string;
  readonly reason: string;
}

type List = (session: ConfigSession, text: string | undefined, flags: ListFlags) => Promise<void>;

export function listQueues(kind: 'locks' | 'elections'): List {
  const titles = kind === 'locks' ? ['HOLDER', 'TOKEN', 'WAITERS'] : ['LEADER', 'TERM', 'CANDIDATES'];
  return async (session, text, flags) => {
    const contended = flags.contended === true;
    const page = await readPages(session, text, flags, (query) =>
      session.center.coordination[kind]({ ...query, contended }),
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
  const lock = await session.center.coordination.lock(idOf(session, lockFolder(flags), name, flags));
  session.show(lock, () => queueLines(lock));
}

export async function showElection(session: ConfigSession, name: string, flags: NameFlags): Promise<void> {
  const election = await session.center.coordination.election(idOf(session, 'elections', name, flags));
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

export async function readPages<Item>(
  session: ConfigSession,
  text: string | undefined,
  { app, limit }: ListFlags,
  read: (query: NameQuery) => Promise<NamePage<Item>>,
): Promise<NamePage<Item>> {
  const wanted = Number(positiveInteger('--limit', limit));
  const query = {
    env: session.env,
    ...(app === undefined ? {} : { app }),
    ...(text === undefined ? {} : { text }),
  };
  let page = await read({ ...query, limit: Math.min(pageMax, wanted) });
  const items = [...page.items];
  while (page.next !== undefined && items.length < wanted) {
    page = await read({ ...query, after: page.next, limit: Math.min(pageMax, wanted - items.length) });
    items.push(...page.items);
  }
  const { terminal } = session;
  if (page.next !== undefined)
    terminal.tell(`showing ${items.length} of ${page.total}; filter the list or raise --limit`);
  for (const prefix of page.incomplete)
    terminal.tell(`${prefix} is incomplete: the center may not read it, or it has too many keys`);
  // Locks do not need an environment in the catalog, so an unknown one is only a notice.
  if (items.length === 0)
    await requireEnv(session, session.env).catch((error: unknown) => terminal.tell((error as Error).message));
  return { ...page, items };
}

function lockFolder({ rwlock }: NameFlags): ScopeFolder {
  return rwlock === true ? 'rwlocks' : 'locks';
}

export function idOf({ env }: ConfigSession, folder: ScopeFolder, name: string, flags: NameFlags): string {
  if (name === '') throw new UsageError('the name is empty; pass a name from the list');
  return scopedNamePrefix({ scope: scopeOf(env, flags), folder, name }).slice(0, -1);
}

function scopeOf(env: string, { app, scope, keyPrefix }: NameFlags): Scope {
  if (scope === 'global') return { kind: scope, keyPrefix: keyPrefix ?? '' };
  if (keyPrefix !== undefined)
    throw new UsageError('--key-prefix applies only to global names; add --scope global');
  if (scope === 'env') return { kind: scope, env };
  if (app !== undefined) return { kind: 'app', env, app };
  throw new UsageError(
    'the scope is missing; pass --app APP, --scope env, or --scope global for clients without a scope',
  );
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
