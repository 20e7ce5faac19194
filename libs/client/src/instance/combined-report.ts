import {
  type AppliedRelease,
  decodeInstance,
  decodeVerdict,
  type ExtendedRelease,
  type InstanceHealth,
  type InstanceRow,
  preflightCapability,
  requestsCapability,
  restartLimits,
} from '@conclave/config-model';
import { type ReportMember } from '../base/shared-report.js';
import { type Verdict } from '../config/admitting/candidate-check.js';
import { combinedOutcome } from './combined-outcome.js';
import { withRotations } from './combined-rotations.js';

const healthOrder: readonly InstanceHealth['state'][] = ['unhealthy', 'failing', 'unknown', 'healthy'];

/**
 * The row of an instance. It is never better than the row of any part, and it is pending while a member is missing,
 * starting or unreadable.
 *
 * @param clients the rows of the clients in this process, of which there is at least one.
 * @param members the processes in the command of `conclave run`.
 */
export function combinedRow(clients: readonly InstanceRow[], members: readonly ReportMember[]): InstanceRow {
  const own = rowOfProcess(clients);
  const rows = members.flatMap((member) => decoded(member.row) ?? []);
  const row = withRotations(rows.reduce(withMember, own), own, rows);
  const awaited = members.filter((member) => !isReady(member));
  if (awaited.length === 0) return row;
  // Otherwise the center would conclude that the instance has stopped reading the member's namespaces.
  const earlier = awaited.flatMap((member) => decoded(member.earlierRow) ?? []);
  const namespaces = new Map<string, AppliedRelease>();
  for (const [name, applied] of earlier.flatMap((one) => [...one.namespaces]))
    namespaces.set(name, pending(applied));
  for (const [name, applied] of row.namespaces)
    namespaces.set(name, applied.state === 'rejected' ? applied : pending(applied));
  const build = row.build === own.build ? earlier.at(-1)?.build : undefined;
  const health = row.health?.state === 'healthy' ? ({ state: 'unknown' } as const) : row.health;
  return {
    ...row,
    namespaces,
    health,
    starting: row.stopping ? undefined : true,
    ...(build === undefined ? {} : { build }),
  };
}

/** A process is starting while any of its clients is, and stops with the last. */
function rowOfProcess(rows: readonly InstanceRow[]): InstanceRow {
  const [own, others] = [rows[0]!, rows.slice(1)];
  if (others.length === 0) return own;
  const readers = rows.filter(({ namespaces }) => namespaces.size > 0);
  const [{ keyIds } = own] = readers;
  const builds = distinct(readers.flatMap(({ build }) => build ?? [])).sort();
  const row = withRotations(others.reduce(withMember, own), own, rows);
  return {
    ...row,
    namespaces: withAllPaths(
      row.namespaces,
      rows.map(({ namespaces }) => namespaces),
    ),
    // No keys are declared under a combined name, so the center assumes that the instance can read any.
    build: builds.join('+').slice(0, 200) || own.build,
    keyIds: keyIds?.filter((id) => readers.every((row) => row.keyIds?.includes(id))),
    capabilities: distinct(rows.flatMap(({ capabilities = [] }) => capabilities)),
    starting: rows.some(({ starting }) => starting) || undefined,
    finished: rows.every(({ finished }) => finished) || undefined,
    stopping: rows.every(({ stopping }) => stopping) || undefined,
  };
}

type Entry = Pick<AppliedRelease, 'awaitsRestart' | 'readAtStartup' | 'changedSinceStartup' | 'extends'>;

/** {@link worse} keeps one client's entry, but each client knows only its own restart-only keys and startup reads. */
function withAllPaths<T extends Entry>(
  chosen: ReadonlyMap<string, T>,
  all: readonly ReadonlyMap<string, Entry>[],
): ReadonlyMap<string, T> {
  const result = new Map<string, T>();
  for (const [name, entry] of chosen) {
    const entries = all.flatMap((each) => each.get(name) ?? []);
    const bases = entries.flatMap((each) => each.extends ?? []);
    const combined = { ...entry, ...(entry.extends && { extends: withAllPaths(entry.extends, bases) }) };
    for (const field of ['awaitsRestart', 'readAtStartup', 'changedSinceStartup'] as const) {
      const paths = distinct(entries.flatMap((each) => each[field] ?? [])).slice(0, restartLimits.paths);
      if (paths.length > 0) Object.assign(combined, { [field]: paths });
    }
    result.set(name, combined);
  }
  return result;
}

/** A member responds to checks once its application has started. */
export function isReady({ row }: ReportMember): boolean {
  return decoded(row)?.capabilities?.includes(preflightCapability) === true;
}

/**
 * One rejection is enough, but passing needs the verdict of every member. Otherwise the result is undefined.
 *
 * @param responses those of the members, with undefined for each that has given none.
 */
export function combinedVerdict(
  own: Verdict,
  responses: readonly (string | undefined)[],
): Verdict | undefined {
  const others = responses.flatMap((text) => verdictIn(text) ?? []);
  const verdict = responses.length === 0 ? own : merged([own, ...others]);
  const isRejection = verdict.violations.some(({ isNew }) => isNew);
  return isRejection || others.length === responses.length ? verdict : undefined;
}

function merged(verdicts: readonly Verdict[]): Verdict {
  const restartKeys = distinct(verdicts.flatMap((verdict) => verdict.restartKeys ?? []));
  const startupKeys = distinct(verdicts.flatMap((verdict) => verdict.startupKeys ?? []));
  const resources = verdicts.flatMap((verdict) => verdict.resources ?? []);
  // The clients of one process share a counter.
  const samples = verdicts.flatMap((verdict) => verdict.requests ?? []);
  const requests = new Map(samples.map((sample) => [sample.counter, sample]));
  // A client that does not read the changed namespaces lists no keys, although it has checked none.
  const readers = verdicts.filter((verdict) => verdict.validators > 0 || verdict.uncheckedKeys !== undefined);
  const [first = [], ...others] = readers.map((verdict) => verdict.uncheckedKeys ?? []);
  const uncheckedKeys = first.filter(({ namespace, path }) =>
    others.every((keys) => keys.some((key) => key.namespace === namespace && key.path === path)),
  );
  return {
    validators: verdicts.reduce((sum, { validators }) => sum + validators, 0),
    violations: distinct(verdicts.flatMap(({ violations }) => violations)),
    ...(restartKeys.length === 0 ? {} : { restartKeys }),
    ...(startupKeys.length === 0 ? {} : { startupKeys }),
    ...(uncheckedKeys.length === 0 ? {} : { uncheckedKeys }),
    ...(resources.length === 0 ? {} : { resources }),
    ...(requests.size === 0 ? {} : { requests: [...requests.values()] }),
  };
}

function decoded(row: string | undefined): InstanceRow | undefined {
  try {
    return row === undefined ? undefined : decodeInstance(row);
  } catch {
    return undefined;
  }
}

function verdictIn(text: string | undefined): Verdict | undefined {
  try {
    return text === undefined ? undefined : decodeVerdict(text);
  } catch {
    return undefined;
  }
}

/** Every center shows release 0 as pending. A base keeps its number, which proves that the instance may read it. */
function pending({ extends: bases }: AppliedRelease): AppliedRelease {
  const unconfirmed = [...(bases ?? [])].map(
    ([name, { release }]) => [name, { release, sha256: '' }] as const,
  );
  return { state: 'applied', release: 0n, sha256: '', ...(bases && { extends: new Map(unconfirmed) }) };
}

function withMember(row: InstanceRow, member: InstanceRow): InstanceRow {
  const namespaces = new Map(row.namespaces);
  for (const [name, applied] of member.namespaces) namespaces.set(name, worse(namespaces.get(name), applied));
  const healths = [row.health, member.health];
  const parts = [row.coordination, member.coordination].flatMap((part) => part ?? []);
  const last = parts.at(-1);
  const failedElections = parts.flatMap((part) => part.failedElections ?? []);
  return {
    ...row,
    // The center must see an SDK that it does not support, also behind a newer wrapper or copy.
    sdk: olderVersion(row.sdk, member.sdk),
    namespaces,
    health: healthOrder.flatMap((state) => healths.find((health) => health?.state === state) ?? []).at(0),
    coordination: last && {
      ...last,
      leases: parts.flatMap(({ leases }) => leases),
      declared: distinct(parts.flatMap(({ declared }) => declared)),
      ...(parts.some(({ isLeader }) => isLeader) && { isLeader: true }),
      ...(failedElections.length > 0 && { failedElections }),
    },
    jobs: member.jobs === undefined ? row.jobs : [...(row.jobs ?? []), ...member.jobs],
    capabilities: capabilitiesWith(row, member),
    // The keys that the member's classes declare are stored under its build.
    ...(member.build === undefined ? {} : { build: member.build }),
  };
}

function olderVersion(one: string, other: string): string {
  return one.localeCompare(other, 'en', { numeric: true }) <= 0 ? one : other;
}

/** Any process can provide request counts. */
function capabilitiesWith(
  { capabilities = [] }: InstanceRow,
  { capabilities: member = [] }: InstanceRow,
): readonly string[] {
  return distinct([...capabilities, ...member.filter((each) => each === requestsCapability)]);
}

/** For the same release, the member's entry has more details, such as the keys that await a restart. */
function worse(known: AppliedRelease | undefined, member: AppliedRelease): AppliedRelease {
  if (known === undefined) return member;
  if (known.state === 'rejected') return known;
  if (member.state === 'rejected') return member;
  const bases = [...(known.extends ?? [])].map(
    ([name, base]) => [base, member.extends?.get(name) ?? base] as const,
  );
  const pairs = [[known, member] as const, ...bases];
  // Numbers do not show which of the two is behind when a gray release begins or ends.
  if (pairs.some(([one, other]) => one.gray !== other.gray)) return pending(member);
  if (pairs.some(([one, other]) => one.release < other.release)) return known;
  const extended = [...(member.extends ?? [])].map(
    ([name, base]) => [name, withWorseOutcome(base, known.extends?.get(name))] as const,
  );
  return { ...withWorseOutcome(member, known), ...(member.extends && { extends: new Map(extended) }) };
}

function withWorseOutcome<T extends ExtendedRelease>(own: T, other: ExtendedRelease | undefined): T {
  const { outcome } = other?.release === own.release ? other : {};
  return outcome && own.outcome ? { ...own, outcome: combinedOutcome(own.outcome, outcome) } : own;
}

function distinct<T>(items: readonly T[]): T[] {
  return [...new Map(items.map((item) => [JSON.stringify(item), item])).values()];
}
