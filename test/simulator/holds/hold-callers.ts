import { type Held, isConclaveError, type LockOptions } from '@conclave/client';
import { type WorkerMachine, WorkerProcess } from '../workers/worker-process.js';
import { type Draw } from '../world/fate.js';
import { Violation } from '../world/violation.js';
import { deliver, payloadOf } from './exit-requests.js';
import { type HoldParts } from './hold-parts.js';
import { LimitedCall } from './limited-call.js';
import { TrackedHold } from './tracked-hold.js';

type Name = '/limited' | '/other' | '/leader';

/** A call that waits for a name or holds it. */
interface Turn {
  readonly name: Name;
  /** Unique. It is also the value of the key. */
  readonly who: string;
  readonly draw: Draw;
  hold?: TrackedHold;
}

type TurnOptions = Pick<LockOptions, 'raw' | 'ttl' | 'session' | 'releaseOnExit'>;

/** The callers in one process: two of a lock with `maxHold`, one of another lock, and a candidate. */
export class HoldCallers {
  readonly process: WorkerProcess;
  private readonly who: string;
  private readonly open = new Set<Turn>();
  private readonly taken: Turn[] = [];
  /** The values of the claims with `releaseOnExit`. */
  private readonly optedIn = new Set<string>();
  private turns = 0;

  constructor(
    private readonly parts: HoldParts,
    private readonly machine: WorkerMachine,
    private readonly life: number,
    private readonly isCalm: () => boolean,
  ) {
    this.who = `worker ${machine.number}.${life}`;
    this.process = new WorkerProcess(parts, machine, life);
  }

  /** Resolves when every caller has had a turn after the faults, and the client is closed. */
  async run(): Promise<void> {
    await Promise.all([
      this.takeTurns('/limited', (turn, options) => this.runLimited(turn, options)),
      this.takeTurns('/limited', (turn, options) => this.runLimited(turn, options)),
      this.takeTurns('/other', (turn, options) => this.lock(turn, options)),
      this.takeTurns('/leader', (turn, options) => this.lead(turn, options)),
    ]);
    await this.process.client.close();
  }

  exit(draw: Draw): void {
    const { parts, who, optedIn } = this;
    const { check, planted, count } = parts;
    parts.schedule.note(`${who} exits`);
    // The option applies only to running work. An exit may delete any other key, and must delete those that wait.
    const unprotected = this.taken.filter((turn) => optedIn.has(turn.who) || turn.hold?.isWorking !== true);
    const releasable = new Set(unprotected.map((turn) => turn.who));
    const turns = [...this.open].filter((turn) => optedIn.has(turn.who) || turn.hold === undefined);
    const holds = turns.flatMap(({ hold }) => (hold?.believes() === true ? [hold] : []));
    const due = check.trustedKeys(turns.map((turn) => turn.who));
    const requests = this.process.exit().map((request) => planted?.exitRequest?.(request) ?? request);
    for (const { held } of holds)
      if (!held.signal.aborted || held.isHeld())
        throw new Violation('M8', `the exit of ${who} has not marked the handle of ${held.key} as lost`);
    check.exits.exited({ who, releasable, due, payloads: requests.map(payloadOf) });
    for (const request of requests) deliver(parts, this.machine, request, draw);
    count('exits');
    if (holds.length > 0) count('exitsWhileHolding');
  }

  private async takeTurns(
    name: Name,
    take: (turn: Turn, options: TurnOptions) => Promise<void>,
  ): Promise<void> {
    const { fate, profile } = this.parts;
    for (;;) {
      const who = `${this.who} (turn ${++this.turns})`;
      const draw = fate.draw(`turn of worker ${this.machine.number}`, this.life, this.turns);
      const turn: Turn = { name, who, draw };
      await this.process.pause(draw.below(2 * profile.thinkMs));
      this.open.add(turn);
      this.taken.push(turn);
      let options: TurnOptions | undefined;
      try {
        options = await this.optionsOf(turn);
        await take(turn, options);
        if (this.isCalm()) return;
      } catch (error) {
        if (!isConclaveError(error)) throw error;
        await this.process.pause(200);
      } finally {
        this.open.delete(turn);
        await options?.session?.close();
      }
    }
  }

  /** A process uses the same options for all turns at a name. */
  private async optionsOf({ name, who }: Turn): Promise<TurnOptions> {
    const { ttl } = this.parts.profile;
    const draw = this.parts.fate.draw(`options of ${name}`, this.machine.number, this.life);
    const releaseOnExit = draw.pick([undefined, undefined, true, true, false]);
    const options = { raw: true, ...(releaseOnExit !== undefined && { releaseOnExit }) };
    if (name !== '/limited' && draw.chance(0.15))
      return { ...options, session: await this.process.client.locks.session({ ttl }) };
    if (releaseOnExit ?? name === '/leader') this.optedIn.add(who);
    return { ...options, ttl };
  }

  private runLimited(turn: Turn, options: TurnOptions): Promise<void> {
    const { name, who, draw } = turn;
    const mutex = this.process.client.locks.mutex(name, { ...options, value: who });
    return new LimitedCall(this.parts, this.process, draw).run(mutex, (held) => this.track(turn, held));
  }

  private async lock(turn: Turn, options: TurnOptions): Promise<void> {
    const mutex = this.process.client.locks.mutex(turn.name, { ...options, value: turn.who });
    const handle = await mutex.acquire({ wait: 'forever' });
    await this.work(turn, handle);
    await handle.release();
  }

  private async lead(turn: Turn, options: TurnOptions): Promise<void> {
    const election = this.process.client.elections.election(turn.name, options);
    const leadership = await election.campaign({ value: turn.who });
    await this.work(turn, leadership);
    await leadership.resign();
  }

  private async work(turn: Turn, held: Held): Promise<void> {
    const hold = this.track(turn, held);
    await this.process.pause(this.isCalm() ? 0 : turn.draw.below(this.parts.profile.holdMs));
    this.parts.check.workEnded(hold);
  }

  private track(turn: Turn, held: Held): TrackedHold {
    const { schedule, check } = this.parts;
    schedule.note(`${turn.who} holds ${turn.name} with token ${held.token}`);
    turn.hold = new TrackedHold(turn.who, held, this.process);
    check.acquired(turn.name, turn.hold);
    return turn.hold;
  }
}
