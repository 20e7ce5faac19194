import { type MemberId } from '../raft/message.js';
import { type MemberProgress } from '../raft/raw-node.js';

/**
 * A member counts as connected when it has not been silent within this time, as in etcd's strict
 * reconfiguration check.
 */
const steadyMs = 5_000;

interface Heard {
  heardAt: number | undefined;
  silentAt: number | undefined;
}

/**
 * Knows which members the leader hears. It has no information from before it led, and does not count that
 * time against a member.
 */
export class MemberHealth {
  private readonly members = new Map<MemberId, Heard>();
  private since = 0;

  constructor(private readonly silenceMs: number) {}

  /** This member begins to lead. */
  begin(nowMs: number): void {
    this.members.clear();
    this.since = nowMs;
  }

  observe(progress: readonly MemberProgress[], nowMs: number): void {
    for (const { member, recentActive, match } of progress) {
      let heard = this.members.get(member);
      if (heard === undefined)
        this.members.set(member, (heard = { heardAt: undefined, silentAt: undefined }));
      // The consensus core assumes at first that a new member is active. Here it must have acknowledged
      // something.
      if (recentActive && match > 0) heard.heardAt = nowMs;
      else if (nowMs - (heard.heardAt ?? this.since) > this.silenceMs) heard.silentAt = nowMs;
    }
  }

  /** Stops counting the member's past silence against it. */
  forgetSilence(member: MemberId): void {
    const heard = this.members.get(member);
    if (heard !== undefined) heard.silentAt = undefined;
  }

  /** True when the state of each of these members is known: it was heard, or was silent for too long. */
  isSettled(members: readonly MemberId[], nowMs: number): boolean {
    if (nowMs - this.since > this.silenceMs) return true;
    return members.every((member) => this.members.get(member)?.heardAt !== undefined);
  }

  /** True when the member was heard recently. */
  isActive(member: MemberId, nowMs: number): boolean {
    const heardAt = this.members.get(member)?.heardAt;
    return heardAt !== undefined && nowMs - heardAt <= this.silenceMs;
  }

  /** True when the member was heard recently and was not silent before that. */
  isConnected(member: MemberId, nowMs: number): boolean {
    const silentAt = this.members.get(member)?.silentAt;
    return this.isActive(member, nowMs) && (silentAt === undefined || nowMs - silentAt >= steadyMs);
  }
}
