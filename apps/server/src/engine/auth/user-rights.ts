import { IntervalSet, type KeySeek } from '../mvcc/interval-set.js';
import { type RangeBounds, rangeBounds } from '../mvcc/range-bounds.js';
import { type Role, rootRole, type User } from './account.js';

/** Everything that the roles of a user permit together. */
export class UserRights {
  /** True for users with the role root, who may do everything. */
  readonly isAdministrator: boolean;
  private readonly readable = new IntervalSet();
  private readonly writable = new IntervalSet();

  constructor(user: User, roleOf: (name: string) => Role | undefined) {
    this.isAdministrator = user.roles.includes(rootRole);
    for (const name of user.roles) {
      for (const { key, rangeEnd, type } of roleOf(name)?.permissions ?? []) {
        const { from, to } = rangeBounds(key, rangeEnd);
        if (type !== 'write') this.readable.add(from, to);
        if (type !== 'read') this.writable.add(from, to);
      }
    }
  }

  /** A range must be permitted as a whole. Several permissions may cover it together. */
  mayRead(bounds: RangeBounds): boolean {
    return this.isAdministrator || covers(this.readable, bounds);
  }

  mayWrite(bounds: RangeBounds): boolean {
    return this.isAdministrator || covers(this.writable, bounds);
  }

  mayReadAll(keys: KeySeek): boolean {
    return this.isAdministrator || this.readable.hasAll(keys);
  }

  mayWriteAll(keys: KeySeek): boolean {
    return this.isAdministrator || this.writable.hasAll(keys);
  }
}

/** A single key is looked up without its upper bound, which would have to be joined from two strings first. */
function covers(permitted: IntervalSet, { from, to, single }: RangeBounds): boolean {
  return single ? permitted.has(from) : permitted.covers(from, to);
}
