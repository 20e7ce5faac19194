import { etcdserverpb } from '@conclave/protocol';
import { type MemoryBackend } from '../../../apps/server/src/engine/backend/memory-backend.js';
import { type Flip, flipBit } from '../../../apps/server/src/engine/damage/testing/flip-bit.js';
import { type ClientParts, type Connection } from '../clients/connection.js';
import { type Outcome, type Request } from '../clients/invocation.js';
import { putRequest } from '../clients/requests.js';
import { type Draw } from '../world/fate.js';
import { type Member } from '../world/member.js';
import { Violation } from '../world/violation.js';

const key = '/damage/row';
const otherKey = '/damage/later';
const boundMs = 60_000;
const places: readonly Flip[] = [
  { table: 'head', key, part: 'key' },
  { table: 'head', key, part: 'value' },
  { table: 'log', key, part: 'value' },
  { table: 'meta', key: 'clusterVersion', part: 'key' },
  { table: 'meta', key: 'clusterVersion', part: 'value' },
];

/**
 * Checks S8. No other fault may look like damage. After them, a bit flips on one member, which must be repaired, and
 * then on all members, which must keep serving. Wrong responses are allowed until a scan, so other clients have ended.
 */
export class DamagedMember {
  private readonly draw: Draw;
  private readonly damaged = new Set<Member>();

  constructor(
    private readonly parts: ClientParts,
    private readonly operator: Connection,
  ) {
    this.draw = parts.fate.draw('damaged member');
  }

  watchForFalseAlarms(): void {
    const { schedule, members } = this.parts;
    for (const member of members) {
      const text = member.engine?.state.damageText();
      if (text !== undefined && !this.damaged.has(member))
        schedule.fail(new Violation('S8', `false alarm: ${text}`));
    }
    schedule.after(100, 'the members are checked for damage', () => this.watchForFalseAlarms());
  }

  async damageOne(): Promise<void> {
    const { draw, voters } = this;
    const { schedule } = this.parts;
    if (voters.length < 3) return;
    await this.writeRow();
    const victim = draw.pick(voters);
    const flip = { ...draw.pick(places), bit: draw.below(1_000) };
    const flippedAt = backendOf(victim).applied.index;
    this.flip(victim, flip);
    if (flip.part === 'value' && draw.chance(0.5))
      await this.put(draw.pick(voters.filter((voter) => voter !== victim)), key, true);
    if (draw.chance(0.5)) {
      await this.pause(draw.below(2_000));
      victim.crash(draw.pick(['power', 'kill'] as const));
    }
    const isRepaired = (): boolean => serves(victim) && (backendOf(victim).installed?.index ?? 0) > flippedAt;
    await schedule.within('S8', `member ${victim.number} is repaired`, boundMs, isRepaired);
  }

  async damageAll(): Promise<void> {
    const { schedule, members } = this.parts;
    await this.writeRow();
    const flip = { table: 'log', key, part: 'value', bit: this.draw.below(1_000) } as const;
    for (const member of members) if (member.isMember) this.flip(member, flip);
    const areAware = (): boolean =>
      this.voters.every(({ engine }) => engine?.state.damageText() !== undefined);
    await schedule.within('S8', 'all members report the damage', boundMs, areAware);
    await this.pause(5_000);
    const isOut = ({ engine }: Member): boolean => engine?.state.outOfServiceCause() === 'damaged';
    if (await schedule.run(schedule.now + 3_000, () => this.voters.some(isOut)))
      throw new Violation('S8', 'a member waits for a repair, although no member is sound');
    for (const voter of this.voters) await this.put(voter, otherKey);
  }

  private get voters(): Member[] {
    return this.parts.members.filter(({ isVoter }) => isVoter);
  }

  private flip(member: Member, flip: Flip): void {
    this.parts.schedule.note(`a bit flips on member ${member.number}: ${JSON.stringify(flip)}`);
    this.damaged.add(member);
    flipBit(backendOf(member), flip);
  }

  /** Writes the row, and waits until every member has flushed it. */
  private async writeRow(): Promise<void> {
    const { schedule, members, log } = this.parts;
    await this.put(this.voters[0], key);
    const index = log.last;
    const hasRow = (member: Member): boolean =>
      !member.isMember || (serves(member) && backendOf(member).flushed.index >= index);
    await schedule.within('R11', 'all members have flushed', boundMs, () => members.every(hasRow));
  }

  private async put(member: Member, name: string, readsPrevious = false): Promise<void> {
    const { schedule } = this.parts;
    for (const end = schedule.now + boundMs; schedule.now < end; await this.pause(200)) {
      const fields = {
        key: Buffer.from(name),
        value: Buffer.from(`at ${schedule.now}`),
        prev_kv: readsPrevious,
      };
      if (await this.succeeds(member, putRequest(etcdserverpb.PutRequest.fromPartial(fields)))) return;
    }
    throw new Violation('S8', `member ${member.number} accepts no write`);
  }

  private async succeeds(member: Member, request: Request): Promise<boolean> {
    const outcomes: Outcome[] = [];
    this.operator.home.stay(member);
    this.operator.call(request, (outcome) => outcomes.push(outcome));
    await this.parts.schedule.within('R11', 'a write ends', boundMs, () => outcomes.length > 0);
    return outcomes[0].kind === 'ok';
  }

  private async pause(ms: number): Promise<void> {
    await this.parts.schedule.run(this.parts.schedule.now + ms, () => false);
  }
}

function backendOf({ engine }: Member): MemoryBackend {
  return engine!.snapshotSource.backend as MemoryBackend;
}

function serves({ engine }: Member): boolean {
  return (
    engine !== undefined && (engine.state.outOfServiceCause() ?? engine.state.damageText()) === undefined
  );
}
