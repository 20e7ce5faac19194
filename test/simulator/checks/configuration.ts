import {
  decodeConfChange,
  type SingleChange,
} from '../../../apps/server/src/engine/raft/confchange/conf-change.js';
import { Violation } from '../world/violation.js';

/**
 * The members according to the committed log. In a joint configuration, `voters` and `learners` are the
 * future ones. `leaving` are the members that go when the joint configuration ends; the former voters keep
 * their votes until then.
 */
export class Configuration {
  readonly voters: Set<bigint>;
  readonly learners = new Set<bigint>();
  /** The removed members, with the index of the entry that removed each. */
  readonly removed = new Map<bigint, number>();
  /** Called for every added member, when the first member applies the change. */
  onAdded: ((member: bigint) => void) | undefined;

  onPromoted: ((member: bigint) => void) | undefined;
  /** Called when a joint configuration begins, with the members that go when it ends. */
  onJoint: ((leaving: ReadonlySet<bigint>) => void) | undefined;
  private outgoing: ReadonlySet<bigint> | undefined;
  private readonly leaving = new Set<bigint>();

  constructor(private readonly founders: readonly bigint[]) {
    this.voters = new Set(founders);
  }

  /** Returns to the result of these changes, without calling back. The last must not begin a joint configuration. */
  rebuild(changes: readonly { readonly data: Uint8Array; readonly index: number }[]): void {
    const rebuilt = new Configuration(this.founders);
    for (const { data, index } of changes) rebuilt.apply(data, index);
    for (const members of [this.voters, this.learners, this.removed]) members.clear();
    for (const id of rebuilt.voters) this.voters.add(id);
    for (const id of rebuilt.learners) this.learners.add(id);
    for (const [id, index] of rebuilt.removed) this.removed.set(id, index);
  }

  /** In a joint configuration, decisions need a majority of the former and of the future voters. */
  get isJoint(): boolean {
    return this.outgoing !== undefined;
  }

  has(member: bigint): boolean {
    return this.voters.has(member) || this.learners.has(member) || this.leaving.has(member);
  }

  /** True when the member has a vote in at least one half. */
  mayLead(member: bigint): boolean {
    return this.voters.has(member) || this.outgoing?.has(member) === true;
  }

  /**
   * A change took effect. @throws Violation when a quorum before and a quorum after it might share no member
   * (R9).
   */
  apply(data: Uint8Array, index: number): void {
    const { changes, transition } = decodeConfChange(data);
    if (changes.length === 0) return this.leaveJoint(index);
    if (this.isJoint) throw new Violation('R9', 'the members change while a joint configuration holds');
    const isJoint = transition !== 'auto';
    if (changes.length > 1 && !isJoint) throw new Violation('R9', `${changes.length} members change at once`);
    if (isJoint) this.outgoing = new Set(this.voters);
    for (const change of changes) this.change(change, index);
    if (isJoint) this.onJoint?.(this.leaving);
  }

  private leaveJoint(index: number): void {
    if (!this.isJoint) throw new Violation('R9', 'a joint configuration ends that had not begun');
    this.outgoing = undefined;
    for (const member of this.leaving) this.removed.set(member, index);
    this.leaving.clear();
  }

  private change({ type, member }: SingleChange, index: number): void {
    const isNew = !this.has(member);
    if (type === 'add-voter' && this.learners.has(member)) this.onPromoted?.(member);
    if (this.removed.has(member) || this.leaving.has(member))
      throw new Violation('R13', `removed member ${member} comes back`);
    this.voters.delete(member);
    this.learners.delete(member);
    if (type === 'add-voter') this.voters.add(member);
    if (type === 'add-learner') this.learners.add(member);
    if (type !== 'remove') return isNew ? this.onAdded?.(member) : undefined;
    if (this.isJoint) this.leaving.add(member);
    else this.removed.set(member, index);
  }
}
