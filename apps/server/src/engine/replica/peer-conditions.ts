import { type ConfState, type MemberId } from '../raft/message.js';
import { type MemberCondition, type PeerTransport } from './peer-transport.js';

/** Undefined if the member has not responded. */
export type KnownCondition = MemberCondition | undefined;

/** The conditions of the other voters. Only a member with a fault or with damage polls them. */
export class PeerConditions {
  private known = new Map<MemberId, KnownCondition>();
  private readonly pending = new Set<MemberId>();

  constructor(
    private readonly own: MemberId,
    private readonly transport: Pick<PeerTransport, 'requestCondition'>,
    private readonly timeoutMs: number,
  ) {}

  of(member: MemberId): KnownCondition {
    return this.known.get(member);
  }

  /** A response counts until the next request to its member has succeeded or failed. */
  refresh({ voters, outgoing }: ConfState): void {
    const { known, pending } = this;
    for (const member of [...voters, ...outgoing]) {
      if (member === this.own || pending.has(member)) continue;
      pending.add(member);
      const record = (condition: KnownCondition): void => {
        pending.delete(member);
        known.set(member, condition);
      };
      this.transport.requestCondition(member, this.timeoutMs).then(record, () => record(undefined));
    }
  }

  /** Also discards the responses to pending requests, which would be out of date at the next fault. */
  clear(): void {
    this.known = new Map();
  }

  /** True if the other voters that pass the test are a quorum, in both halves of a joint configuration. */
  areQuorum({ voters, outgoing }: ConfState, test: (condition: KnownCondition) => boolean): boolean {
    const isMajority = (members: readonly MemberId[]): boolean =>
      2 * members.filter((member) => member !== this.own && test(this.of(member))).length > members.length;
    return isMajority(voters) && (outgoing.length === 0 || isMajority(outgoing));
  }
}
