import { type AuthState } from '../../auth/auth-state.js';
import { type ByteString } from '../../backend/backend.js';
import { type RangeBounds, rangeBounds } from '../../mvcc/range-bounds.js';
import { type AppAccount, type AppAccounts } from './app-accounts.js';

/** An app's scope and its reports. The segment of a shared scope begins with an underscore. */
const appKey = /^\/conclave\/(?:scopes|instances)\/([^/]{1,765})\/([^/_][^/]{0,764})\//;
const centerKey = /^\/conclave\/(?!scopes\/)/;
/** A client with wide permissions can put any number of app names into keys. */
const accountsMax = 20_000;

/**
 * Sums stored rows by app. A row does not name its writer, so it belongs to the app in its key, or else to the apps
 * whose tokens may write that key.
 */
export class KeyOwners {
  private readonly own = new Map<AppAccount, number>();
  /** Sorted. Each interval ends where the next one begins. */
  private readonly intervals: {
    readonly from: ByteString;
    readonly writers: Set<AppAccount>;
    bytes: number;
  }[];

  constructor(
    private readonly accounts: AppAccounts,
    auth: AuthState,
  ) {
    const grants = [...writeGrants(accounts, auth)];
    const starts = new Set(['', ...grants.flatMap(({ from, to }) => [from, to ?? ''])]);
    this.intervals = [...starts].sort().map((from) => ({ from, writers: new Set(), bytes: 0 }));
    for (const { from, to, account } of grants) {
      const end = to === undefined ? undefined : this.indexOf(to);
      for (const { writers } of this.intervals.slice(this.indexOf(from), end)) writers.add(account);
    }
  }

  add(key: ByteString, bytes: number): void {
    const { accounts, own } = this;
    const match = appKey.exec(key);
    if (match !== null) {
      const [, env, app] = match;
      const account =
        accounts.find(env, app) ?? (accounts.size < accountsMax ? accounts.ofApp(env, app) : undefined);
      if (account !== undefined) own.set(account, (own.get(account) ?? 0) + bytes);
    } else if (!centerKey.test(key)) this.intervals[this.indexOf(key)].bytes += bytes;
  }

  /** Apps that share keys are charged in proportion to what each has created. */
  totals(): Map<AppAccount, number> {
    const totals = new Map(this.own);
    for (const { writers, bytes } of this.intervals) {
      const weights = [...writers].reduce((sum, { createdBytes }) => sum + createdBytes + 1, 0);
      for (const account of writers) {
        const part = Math.round((bytes * (account.createdBytes + 1)) / weights);
        totals.set(account, (totals.get(account) ?? 0) + part);
      }
    }
    return totals;
  }

  private indexOf(key: ByteString): number {
    let low = 0;
    for (let high = this.intervals.length; high - low > 1;) {
      const middle = (low + high) >>> 1;
      if (this.intervals[middle].from <= key) low = middle;
      else high = middle;
    }
    return low;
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
      if (type !== 'read' && !appKey.test(key)) yield { ...rangeBounds(key, rangeEnd), account };
  }
}
