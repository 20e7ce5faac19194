import { type AuthState } from '../../auth/auth-state.js';
import { type Clock } from '../../platform/clock.js';

/** A user's record expires this long after its last rejected login. */
const retentionMs = 60 * 60_000;
const addressesMax = 5;

export interface UserRejections {
  readonly user: string;
  readonly count: number;
  readonly firstAt: number;
  readonly lastAt: number;
  /** The latest first. */
  readonly addresses: readonly { readonly address: string; readonly at: number }[];
}

/**
 * Counts the logins that this member has rejected. A client without credentials must cause no write and cannot
 * choose how much is remembered, so this is in memory and has at most one record for each existing user.
 */
export class RejectedLogins {
  /** `since` identifies the account and its password. */
  private readonly records = new Map<string, { readonly since: number; readonly seen: UserRejections }>();

  constructor(
    private readonly auth: Pick<AuthState, 'user'>,
    private readonly clock: Pick<Clock, 'wall'>,
  ) {}

  add(user: string, address: string): void {
    const since = this.auth.user(user)?.since;
    if (since === undefined) return;
    const at = Math.floor(this.clock.wall());
    const before = this.current(user);
    if (before === undefined) this.prune();
    const others = before?.addresses.filter((each) => each.address !== address) ?? [];
    const addresses = address === '' ? others : [{ address, at }, ...others].slice(0, addressesMax);
    const seen = {
      user,
      count: (before?.count ?? 0) + 1,
      firstAt: before?.firstAt ?? at,
      lastAt: at,
      addresses,
    };
    this.records.set(user, { since, seen });
  }

  list(): readonly UserRejections[] {
    this.prune();
    return Array.from(this.records.values(), ({ seen }) => seen);
  }

  private prune(): void {
    for (const user of this.records.keys()) if (this.current(user) === undefined) this.records.delete(user);
  }

  private current(user: string): UserRejections | undefined {
    const record = this.records.get(user);
    if (record === undefined || record.since !== this.auth.user(user)?.since) return undefined;
    return this.clock.wall() - record.seen.lastAt < retentionMs ? record.seen : undefined;
  }
}
