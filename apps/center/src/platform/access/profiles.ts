import { type Profile } from '@conclave/center-api';
import { op, type Revision } from '@conclave/client';
import { Injectable } from '@nestjs/common';
import { CenterClock } from '../runtime/runtime.js';
import { isRejection } from '../store/store-errors.js';
import { StoreWriter } from '../store/store-writer.js';
import { IdentityRows, putRow } from './identity-rows.js';
import { LocalSessions } from './local-sessions.js';
import { issuedPrefix, sessionLifetimeMs, Sessions } from './sessions.js';

/** A profile that a full store has rejected. It applies until the row is written again. */
interface LocalProfile {
  readonly profile: Profile;
  readonly replaces: Revision;
}

/** The name, address and groups of each person's last sign-in. */
@Injectable()
export class Profiles {
  private readonly local = new LocalSessions<LocalProfile>(sessionLifetimeMs);

  constructor(
    private readonly rows: IdentityRows,
    private readonly sessions: Sessions,
    private readonly writer: StoreWriter,
    private readonly clock: CenterClock,
  ) {}

  /** @param isLatest false reads the member's own copy, which needs no quorum. */
  async of(user: string, isLatest: boolean): Promise<Profile | undefined> {
    const stored = await this.rows.get('profiles', user, isLatest);
    const local = this.local.find(user);
    return local !== undefined && local.replaces === stored?.revision ? local.profile : stored?.row;
  }

  /**
   * Records a sign-in. Users must be able to sign in to a full store, so this process then keeps the profile, as it
   * keeps the session. Only a person's first sign-in needs space.
   */
  async record(user: string, profile: Profile): Promise<void> {
    try {
      await this.writer.write(putRow('profiles', user, { ...profile, signedInAt: this.clock.wall() }));
    } catch (error) {
      const stored = isRejection(error, 'NoSpace') ? await this.rows.get('profiles', user) : undefined;
      if (stored === undefined) throw error;
      const removed = new Set(stored.row.groups);
      for (const group of profile.groups) removed.delete(group);
      await this.endSessionsWith(user, removed);
      this.local.add(user, { profile, replaces: stored.revision });
    }
  }

  /** Other members still read the removed groups from the row. A full store accepts deletes. */
  private async endSessionsWith(user: string, groups: ReadonlySet<string>): Promise<void> {
    if (groups.size === 0) return;
    for (const [hash, { terms }] of await this.sessions.list((owner) => owner === user))
      if (terms?.groups?.some((group) => groups.has(group)) === true)
        await this.writer.write(op.delete(issuedPrefix + hash));
  }
}
