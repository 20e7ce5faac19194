/** The user name of an app token, such as `shop@prod/k3f9xq`. The config center chooses it. */
const tokenName = /^([^@/:]+)@([^@/:]+)\/[a-z0-9]+$/;
const cachedUsersMax = 20_000;

/** The time and the cost of a rejected write. */
export interface Rejection {
  readonly at: number;
  readonly bytes: number;
}

/** What one app uses in one environment, as this member knows it. */
export class AppAccount {
  /** Its keys and their history. */
  bytes = 0;
  /** The part of `bytes` that belongs to no closed segment yet. */
  openBytes = 0;
  /** Its growth since the store passed the limit for heavy apps. */
  reserveBytes = 0;
  /** What this member has admitted since then although the app was limited. */
  allowanceBytes = 0;
  /** Proposed by this member, and not applied yet. */
  pendingBytes = 0;
  /** The counts of the current rate interval. */
  recentWrites = 0;
  recentBytes = 0;
  writesPerSecond = 0;
  bytesPerSecond = 0;
  /** The last write that was rejected for another reason than a heavy prefix. */
  rejection: Rejection | undefined;
  warnedAt = -Infinity;
  private readonly scope: string;
  private readonly reports: string;

  /** Both names are encoded as in keys. */
  constructor(
    readonly env: string,
    readonly app: string,
  ) {
    this.scope = `/conclave/scopes/${env}/${app}/`;
    this.reports = `/conclave/instances/${env}/${app}/`;
  }

  /** True for a key in the app's scope or its reports. */
  owns(key: string): boolean {
    return key.startsWith(this.scope) || key.startsWith(this.reports);
  }

  /** Replaces `bytes`. Space that the app has freed is credited to its reserve and its allowance. */
  recount(bytes: number): void {
    const freed = Math.max(0, this.bytes - bytes);
    this.reserveBytes = Math.max(0, this.reserveBytes - freed);
    this.allowanceBytes = Math.max(0, this.allowanceBytes - freed);
    this.bytes = bytes;
  }
}

export class AppAccounts {
  private readonly byApp = new Map<string, AppAccount>();
  private readonly byUser = new Map<string, AppAccount | null>();

  get size(): number {
    return this.byApp.size;
  }

  [Symbol.iterator](): Iterator<AppAccount> {
    return this.byApp.values();
  }

  /** Undefined unless the user is an app token. Runs for every write. */
  ofUser(name: string): AppAccount | undefined {
    if (name === '') return undefined;
    const cached = this.byUser.get(name);
    if (cached !== undefined) return cached ?? undefined;
    const match = tokenName.exec(name);
    const account = match === null ? undefined : this.ofApp(match[2], match[1]);
    if (this.byUser.size >= cachedUsersMax) this.byUser.clear();
    this.byUser.set(name, account ?? null);
    return account;
  }

  find(env: string, app: string): AppAccount | undefined {
    return this.byApp.get(`${env}/${app}`);
  }

  ofApp(env: string, app: string): AppAccount {
    const account = this.find(env, app) ?? new AppAccount(env, app);
    this.byApp.set(`${env}/${app}`, account);
    return account;
  }

  /** Removes the accounts that use nothing, so that deleted apps do not accumulate. */
  prune(): void {
    for (const [name, { bytes, pendingBytes }] of this.byApp)
      if (bytes === 0 && pendingBytes === 0) this.byApp.delete(name);
    this.byUser.clear();
  }
}
