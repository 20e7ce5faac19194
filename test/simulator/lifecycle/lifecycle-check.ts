import { type Entry } from '../../../apps/server/src/engine/raft/message.js';
import { type PeerMessage } from '../../../apps/server/src/engine/replica/peer-message.js';
import { type CommittedLog } from '../checks/committed-log.js';
import { type Member } from '../world/member.js';
import { Violation } from '../world/violation.js';
import { type LifecycleCounts } from './lifecycle-profile.js';
import { type LogEnd, Promises } from './promises.js';

/** Ends a run without a violation. From here on, Raft guarantees nothing, and no member could have known. */
export class UndetectedOldDisk extends Error {}

interface OldDisk {
  readonly forgotten: Promises;
  /** True once the member has every entry again, so that nothing justifies a quarantine. */
  hasCaughtUp: boolean;
  /** The process to which a heartbeat has proven the loss. */
  provenTo: number | undefined;
  isRecorded: boolean;
}

/** Checks R15 and R16, and decides which losses an old disk or a forced recovery excuses. */
export class LifecycleCheck {
  private readonly promises = new Map<Member, Promises>();
  private readonly oldDisks = new Map<Member, OldDisk>();
  private readonly logEnds = new Map<string, LogEnd>();
  /** Set until the survivor's history has replaced the committed log. It must keep the entries up to `held`. */
  private recovery: { readonly survivor: Member; readonly held: number } | undefined;

  constructor(
    private readonly log: CommittedLog,
    private readonly counts: LifecycleCounts,
  ) {}

  /** @throws Violation, UndetectedOldDisk */
  sent(member: Member, message: PeerMessage): void {
    if (message.kind === 'vote') this.logEnds.set(`${message.from}@${message.term}`, message);
    const disk = this.oldDisks.get(member);
    if (disk?.provenTo === member.generation)
      throw new Violation('R15', `member ${member.number} sends ${message.kind} after the proof of its loss`);
    const logEndOf = (candidate: bigint, term: number): LogEnd => this.logEnds.get(`${candidate}@${term}`)!;
    if (disk?.forgotten.areBrokenBy(message, logEndOf) === true) throw new UndetectedOldDisk();
    this.promisesOf(member).record(message);
  }

  /** Called before the member's engine gets the message. */
  arrives(member: Member, message: PeerMessage): void {
    const disk = this.oldDisks.get(member);
    if (disk === undefined || message.kind !== 'heartbeat') return;
    const status = member.engine?.snapshotSource.replica.status;
    if (status !== undefined && message.term >= status.term && message.commit > status.lastIndex)
      disk.provenTo = member.generation;
  }

  /** Returns the highest index that the member may have forgotten. */
  diskRestored(member: Member): number {
    const forgotten = this.promisesOf(member);
    this.promises.delete(member);
    this.oldDisks.set(member, { forgotten, hasCaughtUp: false, provenTo: undefined, isRecorded: false });
    return forgotten.highestIndex;
  }

  caughtUp(member: Member): void {
    this.oldDisks.get(member)!.hasCaughtUp = true;
  }

  /** The member exits, or does not start, because it distrusts its data. @throws Violation */
  quarantined(member: Member, { message }: Error, mayHaveFailedToWrite: boolean): void {
    const disk = this.oldDisks.get(member);
    if (disk === undefined || disk.hasCaughtUp || !message.includes('older than what it has acknowledged'))
      throw new Violation('R15', `member ${member.number} is wrongly quarantined: ${message}`);
    disk.isRecorded ||= !mayHaveFailedToWrite;
  }

  /** @throws Violation */
  opened(member: Member): void {
    if (this.oldDisks.get(member)?.isRecorded === true)
      throw new Violation('R15', `member ${member.number} starts again after it has found its disk outdated`);
  }

  /** A member that a recovery has excluded exits. @throws Violation */
  excludedMemberExits(member: Member, { message }: Error): void {
    if (!/forced recovery.*Keep its data directory/.test(message))
      throw new Violation('R16', `member ${member.number} is not notified of the recovery: ${message}`);
    this.counts.excludedMembersNotified++;
  }

  /** All members are off, and only `survivor` will start. Returns the last entry that must survive. */
  recoveryBegins(survivor: Member): number {
    const held = Math.max(survivor.log.applied, this.promisesOf(survivor).lastCommitted(this.log));
    this.recovery = { survivor, held };
    this.promises.clear();
    this.oldDisks.clear();
    return held;
  }

  recoveryEnds(): void {
    this.recovery = undefined;
  }

  /** Cuts the committed log back where the survivor's log differs from it. @throws Violation */
  applies(member: Member, { index, term, data }: Entry): void {
    const { recovery, log } = this;
    if (recovery?.survivor !== member || index > log.last) return;
    if (log.entries[index].term === term && log.entries[index].data.equals(data)) return;
    if (index <= recovery.held)
      throw new Violation(
        'R16',
        `the recovery lost entry ${index}; the survivor had ${recovery.held} entries`,
      );
    this.counts.recoveriesWithLoss++;
    this.recovery = undefined;
    log.truncateAfter(index - 1);
  }

  private promisesOf(member: Member): Promises {
    const promises = this.promises.get(member) ?? new Promises();
    this.promises.set(member, promises);
    return promises;
  }
}
