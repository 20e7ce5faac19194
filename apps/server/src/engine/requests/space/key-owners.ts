import { Buffer } from 'node:buffer';
import { type AuthState } from '../../auth/auth-state.js';
import { type ByteString } from '../../backend/backend.js';
import { type ChangeSet } from '../../mvcc/mvcc-store.js';
import { type RangeBounds, rangeBounds } from '../../mvcc/range-bounds.js';
import { type AppAccount, type AppAccounts } from './app-accounts.js';
import { type Writer } from './revision-writers.js';
import { lastIndexAtMost } from './sorted-search.js';

/** An app's scope and its reports. The segment of a shared scope begins with an underscore. */
const appKey = /^\/conclave\/(?:scopes|instances)\/([^/]{1,765})\/([^/_][^/]{0,764})\//;
const centerKey = /^\/conclave\/(?!scopes\/)/;
/** A client with wide permissions can put any number of app names into keys. */
const accountsMax = 20_000;

/** Keys that an app token may write outside its own scope. */
export interface GrantedPrefix {
  readonly key: ByteString;
  /** True if it is part of another app's scope. */
  readonly isInScope: boolean;
  /** True if several apps may write there. */
  isShared: boolean;
  /** The rows whose writer is unknown. */
  bytes: number;
}

export function nameOf({ key }: GrantedPrefix): string {
  return Buffer.from(key, 'latin1').toString();
}

/**
 * Sums stored rows by app. A row whose writer is unknown belongs to the app whose scope contains it, or else to the
 * narrowest granted prefix and to no app. A permission is no evidence: the writer's token may have been revoked.
 */
export class KeyOwners {
  readonly apps = new Map<AppAccount, number>();
  readonly prefixes = new Set<GrantedPrefix>();
  /** Sorted. Each interval ends where the next one begins. */
  private readonly starts: readonly ByteString[];
  private readonly intervals: readonly { prefix?: GrantedPrefix; firstApp?: AppAccount }[];

  constructor(
    private readonly accounts: AppAccounts,
    auth: AuthState,
  ) {
    const grants = [...writeGrants(accounts, auth)].sort((a, b) => a.from.length - b.from.length);
    this.starts = [...new Set(['', ...grants.flatMap(({ from, to }) => [from, to ?? ''])])].sort();
    this.intervals = this.starts.map(() => ({}));
    for (const { from, to, account } of grants) {
      const isInScope = appKey.test(from);
      const prefix: GrantedPrefix = { key: from, isInScope, isShared: isInScope, bytes: 0 };
      const end = to === undefined ? undefined : lastIndexAtMost(this.starts, to);
      for (const interval of this.intervals.slice(lastIndexAtMost(this.starts, from), end)) {
        interval.firstApp ??= account;
        prefix.isShared ||= interval.firstApp !== account || interval.prefix?.isShared === true;
        interval.prefix = prefix;
      }
    }
  }

  add(key: ByteString, bytes: number, writer: Writer): void {
    if (writer === 'no-app') return;
    const prefix = writer === 'by-key' ? this.prefixOf(key) : undefined;
    if (prefix !== undefined) {
      prefix.bytes += bytes;
      this.prefixes.add(prefix);
      return;
    }
    const account = writer === 'by-key' ? this.accountIn(key) : writer;
    if (account !== undefined) this.apps.set(account, (this.apps.get(account) ?? 0) + bytes);
  }

  prefixOf(key: ByteString): GrantedPrefix | undefined {
    const { prefix } = this.intervals[lastIndexAtMost(this.starts, key)];
    if (prefix === undefined || prefix.isInScope) return prefix;
    return appKey.test(key) || centerKey.test(key) ? undefined : prefix;
  }

  /** The writer to remember for a revision. Most revisions need none, because their keys give the same result. */
  writerOf({ changes, isComplete }: ChangeSet, account: AppAccount | undefined): Writer {
    const isEvident = ({ key }: { readonly key: ByteString }): boolean =>
      account === undefined ? centerKey.test(key) : account.owns(key) && this.prefixOf(key) === undefined;
    return isComplete && changes.every(isEvident) ? 'by-key' : (account ?? 'no-app');
  }

  private accountIn(key: ByteString): AppAccount | undefined {
    const { accounts } = this;
    const match = appKey.exec(key);
    if (match === null) return undefined;
    const [, env, app] = match;
    return accounts.find(env, app) ?? (accounts.size < accountsMax ? accounts.ofApp(env, app) : undefined);
  }
}

function* writeGrants(
  accounts: AppAccounts,
  auth: AuthState,
): Iterable<RangeBounds & { readonly account: AppAccount }> {
  for (const { name, roles } of auth.users) {
    const account = accounts.ofUser(name);
    if (account === undefined) continue;
    for (const { key, rangeEnd, type } of roles.flatMap((role) => auth.role(role)?.permissions ?? []))
      if (type !== 'read' && !account.owns(key)) yield { ...rangeBounds(key, rangeEnd), account };
  }
}
