import { type SeededRandom } from '../../platform/seeded-random.js';
import { type MemberId, type Message } from '../message.js';
import { type SimulatedMember } from './simulated-member.js';

/** A snapshot on its way to a member. */
export type SnapshotTransfer = ReturnType<SimulatedMember['capture']> & { readonly senderLife: number };

/**
 * Messages and snapshots on their way. The seed decides which of them are lost, repeated or reordered.
 * Nothing passes between members that are cut off from each other.
 */
export class SimulatedNetwork {
  private readonly isOrdered: boolean;
  private readonly lossOneIn: number;
  private readonly messages: Message[] = [];
  private readonly states: SnapshotTransfer[] = [];
  private readonly cutLinks = new Set<MemberId>();

  constructor(private readonly random: SeededRandom) {
    this.isOrdered = random.oneIn(2);
    this.lossOneIn = random.pick([5, 20, 100]);
  }

  cut(member: MemberId): void {
    this.cutLinks.add(member);
  }

  heal(): void {
    this.cutLinks.clear();
  }

  isCut(member: MemberId): boolean {
    return this.cutLinks.has(member);
  }

  send(from: MemberId, messages: readonly Message[]): void {
    if (!this.cutLinks.has(from)) this.messages.push(...messages);
  }

  sendSnapshot(transfer: SnapshotTransfer): void {
    this.states.push(transfer);
  }

  /** The next message that arrives. Returns undefined when it is lost or none is on its way. */
  take(): Message | undefined {
    if (this.messages.length === 0) return undefined;
    const at = this.isOrdered ? 0 : this.random.below(this.messages.length);
    const message = this.messages[at]!;
    const isRepeated = this.random.oneIn(20);
    if (!isRepeated || this.isOrdered) this.messages.splice(at, 1);
    return this.random.oneIn(this.lossOneIn) ? undefined : message;
  }

  /** Takes any of the snapshots on their way. Sometimes it stays there as well, and arrives again. */
  takeSnapshot(): SnapshotTransfer | undefined {
    if (this.states.length === 0) return undefined;
    const at = this.random.below(this.states.length);
    return this.random.oneIn(6) ? this.states[at] : this.states.splice(at, 1)[0];
  }

  /** Everything that is on its way, in order. */
  drain(): { messages: Message[]; states: SnapshotTransfer[] } {
    return { messages: this.messages.splice(0), states: this.states.splice(0) };
  }
}
