import { type ScopeFolder, scopeFolders, type ScopeKind, scopeKinds } from '../keyspace/scopes.js';
import { type ConfigValue, isTree } from '../value.js';

/** A lock, election or schedule that an application uses under a fixed name. */
export interface DeclaredName {
  readonly folder: ScopeFolder;
  readonly name: string;
  /** The full key prefixes that it needs read and write permission for: one, or two during a migration. */
  readonly prefixes: readonly string[];
}

/** An election in which the instance's `@OnElected` has failed. */
export interface FailedElection {
  readonly name: string;
  /** `leading`: no other candidate waits, so the work runs nowhere. */
  readonly state: 'leading' | 'yielded';
  /** Why it failed. It never contains an error message. */
  readonly reason: string;
}

const failureLimits = { count: 20, length: 200 } as const;

/** The part of an instance report about locks, elections and schedules. */
export interface Coordination {
  /** The client's scope; `global` when it has none. */
  readonly scope: ScopeKind;
  readonly migrateFrom?: ScopeKind;
  /** The prefix of the client's global names; empty when it has none. */
  readonly keyPrefix: string;
  /**
   * The leases of the instance's locks and leaderships. They always differ from the lease of the report. A key
   * in a queue belongs to this instance when its lease is listed here. A new lease appears with the next
   * report, a short-lived one may never appear, and an ended one may still be listed.
   */
  readonly leases: readonly bigint[];
  /**
   * The names in Nest decorators and `forFeature`, known from startup on, and the schedules claimed so far.
   * Computed lock names such as `invoice/7` are never listed.
   */
  readonly declared: readonly DeclaredName[];
  /** Set while the instance leads an election. */
  readonly isLeader?: true;
  readonly failedElections?: readonly FailedElection[];
}

export function coordinationField(coordination: Coordination | undefined): object | undefined {
  return coordination && { ...coordination, leases: coordination.leases.map(String) };
}

/** Any client can write its report, so malformed parts are skipped and do not hide the rest of the row. */
export function coordinationOf(field: ConfigValue | undefined): Coordination | undefined {
  if (field === undefined || !isTree(field)) return undefined;
  const { keyPrefix, leases, declared } = field;
  const scope = scopeKinds.find((kind) => kind === field['scope']);
  const migrateFrom = scopeKinds.find((kind) => kind === field['migrateFrom']);
  if (scope === undefined) return undefined;
  const failedElections = itemsOf(field['failedElections'])
    .slice(0, failureLimits.count)
    .flatMap(failedElectionOf);
  return {
    scope,
    ...(migrateFrom === undefined ? {} : { migrateFrom }),
    keyPrefix: typeof keyPrefix === 'string' ? keyPrefix : '',
    leases: stringsOf(leases)
      .filter((id) => /^-?\d{1,19}$/.test(id))
      .map(BigInt),
    declared: itemsOf(declared).flatMap(declaredNameOf),
    ...(field['isLeader'] === true && { isLeader: true }),
    ...(failedElections.length > 0 && { failedElections }),
  };
}

function failedElectionOf(item: ConfigValue): readonly FailedElection[] {
  const { name, state, reason } = isTree(item) ? item : {};
  if (typeof name !== 'string' || typeof reason !== 'string' || (state !== 'leading' && state !== 'yielded'))
    return [];
  return [
    { name: name.slice(0, failureLimits.length), state, reason: reason.slice(0, failureLimits.length) },
  ];
}

function declaredNameOf(item: ConfigValue): readonly DeclaredName[] {
  if (!isTree(item)) return [];
  const { name, prefixes } = item;
  const folder = scopeFolders.find((known) => known === item['folder']);
  if (folder === undefined || typeof name !== 'string') return [];
  return [{ folder, name, prefixes: stringsOf(prefixes) }];
}

function itemsOf(value: ConfigValue | undefined): readonly ConfigValue[] {
  return Array.isArray(value) ? (value as readonly ConfigValue[]) : [];
}

function stringsOf(value: ConfigValue | undefined): readonly string[] {
  return itemsOf(value).filter((item) => typeof item === 'string');
}
