import { type Caller } from './caller.js';

/** The number of leases that are remembered. All are forgotten when there are more. */
const rememberedMax = 100_000;

interface Writer {
  readonly name: string;
  readonly authRevision: number;
}

/**
 * Remembers for a lease the last user who was found to have the right to write all of its keys. So a renewal,
 * or one more key, needs no look at its keys.
 *
 * Invariant: a remembered user may write all keys of the lease, as long as the auth revision stays the same.
 */
export class LeaseWriters {
  private readonly byLease = new Map<bigint, Writer>();

  /** @param check Gives the answer when the user is not remembered. */
  mayWriteAll(lease: bigint, user: Writer, check: () => boolean): boolean {
    const known = this.byLease.get(lease);
    if (known?.name === user.name && known.authRevision === user.authRevision) return true;
    if (!check()) return false;
    if (this.byLease.size >= rememberedMax) this.byLease.clear();
    this.byLease.set(lease, { name: user.name, authRevision: user.authRevision });
    return true;
  }

  /** A key was attached to the lease. Its writer may write it, and nobody knows whether others may. */
  attached(lease: bigint, writer: Caller): void {
    if (this.byLease.size > 0 && this.byLease.get(lease)?.name !== writer.name) this.byLease.delete(lease);
  }

  /** A snapshot replaced the leases and their keys. */
  forgetAll(): void {
    this.byLease.clear();
  }
}
