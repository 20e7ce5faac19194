import { drainGradually } from '@conclave/grpc';
import { addressNumber } from '@conclave/protocol';
import { clientUrlOf } from '../world/identity.js';
import { type Member } from '../world/member.js';
import { type MemberTransport } from './member-transport.js';
import { type WorkforceParts } from './workforce.js';

/** Stops members as SIGTERM does: with the production drain, which moves the workers to other members. */
export class MemberDrains {
  readonly counts = { memberDrains: 0, clientMoves: 0 };
  private readonly stopping = new Set<Member>();
  private strokes = 0;
  private isOver = false;

  constructor(
    private readonly parts: WorkforceParts,
    private readonly transports: () => readonly MemberTransport[],
  ) {}

  start(): void {
    const { fate, schedule, profile, members } = this.parts;
    if (profile.drainEveryMs === undefined) return;
    const draw = fate.draw('drain of a member', 0, ++this.strokes);
    schedule.after(draw.below(2 * profile.drainEveryMs), 'a member receives SIGTERM', () => {
      if (this.isOver) return;
      const used = this.transports().flatMap(({ member }) => member ?? []);
      // A member with a single worker stops at once.
      const shared = used.filter((each, at) => used.indexOf(each) !== at);
      const member = draw.pick(shared.length > 0 ? shared : members);
      member.enter(() => void this.drain(member).catch((error: unknown) => schedule.fail(error)));
      this.start();
    });
  }

  /** Members that are draining continue to serve. */
  stop(): void {
    this.isOver = true;
    for (const member of this.stopping) member.closedPortOf = undefined;
  }

  private async drain(member: Member): Promise<void> {
    const { schedule } = this.parts;
    const { engine, generation } = member;
    if (engine === undefined || this.isOver || member.closedPortOf === generation) return;
    // Without a leader, a stop is like the crashes that every world has.
    if (engine.state.leader() === 0n) return;
    member.closedPortOf = generation;
    this.stopping.add(member);
    const isStopping = (): boolean => !this.isOver && member.engine === engine;
    const guests = this.transports().filter((transport) => transport.member === member && transport.isOpen);
    const clock = {
      now: () => schedule.now,
      after: (ms: number, run: () => void) => schedule.after(ms, `m${member.number} drains`, run),
    };
    await drainGradually(guests, clock, {
      prepare: () => engine.prepareMoves(),
      loads: () => Promise.resolve(this.loadsExcept(member)),
      hasAlternative: () => isStopping() && ![0n, member.id].includes(engine.state.leader()),
      atOnce: 1,
    });
    if (!isStopping()) return;
    this.counts.memberDrains++;
    this.counts.clientMoves += guests.filter((guest) => guest.hasMoved).length;
    member.crash('stop');
  }

  /** Includes members that are down, as a report can be outdated by the time a client moves. */
  private loadsExcept(stopping: Member): ReadonlyMap<number, number> {
    const open = this.transports().filter(({ isOpen }) => isOpen);
    const loadOf = (member: Member): [number, number] => [
      addressNumber(clientUrlOf(member.number)),
      open.filter((transport) => transport.member === member).length,
    ];
    return new Map(this.parts.members.filter((member) => member !== stopping).map(loadOf));
  }
}
