import { type Entry, type LeaseId, type Revision } from '../base/entry.js';
import { asConclaveError } from '../base/error-mapping.js';
import { type Kv } from '../kv/kv.js';
import { compare, op } from '../kv/operations.js';
import { rangeResult } from '../kv/txn.js';

type KeyVersion = Pick<Entry, 'lease' | 'modRevision'>;

const missing: KeyVersion = { lease: 0n, modRevision: 0n };

/**
 * Writes the key of one registration. Every write after the first compares the key's version, so it never replaces a
 * successor, and a write with an unknown outcome cannot be applied after a later one.
 *
 * All methods reject with a ConclaveError.
 */
export class InstanceKey {
  /** The leases to which the key may be attached by this registration, including those of unknown outcomes. */
  private readonly ownLeases = new Set<LeaseId>();
  /** The revision of the last acknowledged write. */
  private modRevision: Revision = 0n;
  /** True once the client has read the key. */
  hasBeenRead = false;
  /** True if the last version that was read is older than this registration's own write, as in a restored store. */
  isOlderThanOwn = false;

  constructor(
    private readonly kv: Kv,
    readonly name: string,
  ) {}

  /** Writes the key, and replaces any older registration with the same ID. */
  async replace(value: string, lease: LeaseId): Promise<void> {
    this.ownLeases.add(lease);
    this.modRevision = (await this.kv.put(this.name, value, { lease })).revision;
  }

  /** Writes the key under a new lease, if it is missing or this registration's own. False if another one has it. */
  async restore(value: string, lease: LeaseId): Promise<boolean> {
    this.ownLeases.add(lease);
    const isFree = (found: KeyVersion): boolean => found === missing || this.ownLeases.has(found.lease);
    try {
      if (!(await this.write(value, lease, missing, isFree))) return false;
    } catch (error) {
      if (this.hasBeenRead || asConclaveError(error).reason !== 'PermissionDenied') throw error;
      // A comparison needs read permission. A client that may only write cannot notice a successor at all.
      await this.replace(value, lease);
    }
    this.ownLeases.clear();
    this.ownLeases.add(lease);
    return true;
  }

  /** Writes the key only while it is attached to this lease. */
  async update(value: string, lease: LeaseId): Promise<void> {
    const { modRevision } = this;
    await this.write(value, lease, { lease, modRevision }, (found) => found.lease === lease);
  }

  private async write(
    value: string,
    lease: LeaseId,
    assumed: KeyVersion,
    mayOverwrite: (found: KeyVersion) => boolean,
  ): Promise<boolean> {
    const { kv, name } = this;
    let expected = assumed;
    do {
      const result = await kv
        .txn()
        .if(
          compare.lease(name).equals(expected.lease),
          compare.modRevision(name).equals(expected.modRevision),
        )
        .do(op.put(name, value, { lease }))
        .else(op.get(name))
        .commit();
      if (result.succeeded) {
        this.modRevision = result.revision;
        return true;
      }
      expected = rangeResult(result, 0)[0] ?? missing;
      this.isOlderThanOwn = expected.modRevision < this.modRevision;
    } while (mayOverwrite(expected));
    return false;
  }
}
