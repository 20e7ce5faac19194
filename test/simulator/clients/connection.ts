import { joined, type ProtocolError, type ProtocolErrorName } from '@conclave/protocol';
import { type RequestCaller } from '../../../apps/server/src/engine/requests/method.js';
import { type CommittedLog } from '../checks/committed-log.js';
import { isDenied, isTurnedAway, isUnknown, type Oracle } from '../checks/oracle.js';
import { type Fate } from '../world/fate.js';
import { type Member } from '../world/member.js';
import { type Schedule } from '../world/schedule.js';
import { type Invocation, type Outcome, type Request } from './invocation.js';
import { Home } from './home.js';

/** What all clients of a run share. */
export interface ClientParts {
  readonly fate: Fate;
  readonly schedule: Schedule;
  readonly members: readonly Member[];
  readonly log: CommittedLog;
  readonly oracle: Oracle;
  /** Takes one operation from the budget of the run. Returns false when it is used up. */
  takeOperation(): boolean;
}

/** The user with all rights, in worlds with users. */
export const administrator = 'root';

/** Users show certificates here, so they need no login. */
export function requestContext(user = administrator): RequestCaller {
  return { token: undefined, certificateName: user, requireLeader: false, onCancel: undefined };
}

interface Pending {
  readonly invocation: Invocation;
  readonly done: (outcome: Outcome) => void;
}

/** A client of a cluster waits this long for an answer. Then it goes to another member. */
const patienceMs = 4_000;

/** Errors after which a client goes to another member. */
export const sendsAway: ReadonlySet<ProtocolErrorName | undefined> = new Set([
  'NoLeader',
  'Timeout',
  'LeaderChanged',
  'Stopped',
  'TimeoutWaitAppliedIndex',
  'NotSupportedForLearner',
]);

/**
 * The calls of one client, one at a time. The network delays answers, and loses them when the member dies.
 */
export class Connection {
  readonly home: Home;
  private pending: Pending | undefined;
  private replies = 0;
  /**
   * The last place in the log that a local read has seen. Later local reads on this connection must not go
   * back behind it (K9).
   */
  private localFloor = 0;

  /** @param cancels false lets an abandoned request take effect at any later time. */
  constructor(
    private readonly parts: ClientParts,
    readonly client: number,
    private readonly cancels: boolean = false,
  ) {
    this.home = new Home(parts, client, () => (this.localFloor = 0));
  }

  get isWaiting(): boolean {
    return this.pending !== undefined;
  }

  /** Calls a method. `done` is called once. The outcome is "unknown" at once when no member is there. */
  call(request: Request, done: (outcome: Outcome) => void, user = administrator): void {
    const { oracle, schedule, log } = this.parts;
    const member = this.home.find();
    const engine = member?.engine;
    if (member === undefined || engine === undefined)
      return done({ kind: 'unknown', reason: 'nobody listens' });
    const invocation = oracle.invoke(request, user, schedule.now, this.localFloor);
    const pending = { invocation, done };
    this.pending = pending;
    schedule.note(`client ${this.client} calls ${request.label}${this.home.label}`);
    const method = engine.methods.get(request.path);
    if (method?.kind !== 'unary') throw new Error(`${request.path} is no unary method`);
    const { command } = request;
    const { boot } = member;
    if (command !== undefined) log.propose(boot, command.kind, command.payload, invocation);
    const context = { ...requestContext(user), allowsLearnerFirst: request.allowsLearnerFirst === true };
    member.enter(() => {
      let isInCall = true;
      method.call(request.bytes, context, (error, response) => {
        invocation.repliedAt = request.isOfLeader ? log.last : member.log.applied;
        const isRefused = error !== undefined && (isInCall || isTurnedAway(error));
        if (command !== undefined && isRefused) log.withdraw(boot, command.kind, command.payload, invocation);
        else if (command !== undefined && !isUnknown(error)) {
          log.answered(boot, command.kind, command.payload, invocation, error === undefined);
        }
        if (command !== undefined && isDenied(error) && invocation.index === undefined)
          log.withdraw(boot, command.kind, command.payload, invocation);
        this.deliver(pending, error, response && joined(response));
      });
      isInCall = false;
    });
    if (this.parts.members.length > 1) this.losePatience(pending, context);
  }

  /** A member died, so an answer on its way is lost. */
  broken(member: Member): void {
    if (!this.home.leave(member)) return;
    this.localFloor = 0;
    this.giveUp('the connection broke');
  }

  private losePatience(pending: Pending, context: RequestCaller): void {
    this.parts.schedule.after(patienceMs, `client ${this.client} looks at its clock`, () => {
      if (this.pending !== pending) return;
      if (this.cancels) context.onCancel?.();
      this.moveOn('no answer came');
    });
  }

  private moveOn(reason: string): void {
    this.home.leave(undefined);
    this.localFloor = 0;
    this.giveUp(reason);
  }

  private giveUp(reason: string): void {
    const { pending } = this;
    if (pending === undefined) return;
    this.pending = undefined;
    pending.done({ kind: 'unknown', reason });
  }

  private deliver(
    pending: Pending,
    error: ProtocolError | undefined,
    response: Uint8Array | undefined,
  ): void {
    const { fate, schedule } = this.parts;
    const outcome: Outcome =
      error !== undefined ? { kind: 'refused', error } : { kind: 'ok', response: response!.slice() };
    const delay = fate.below(2_000, 'network', this.client, ++this.replies) / 1000;
    const end = outcome.kind === 'ok' ? 'ok' : outcome.error.message;
    schedule.after(delay, `client ${this.client} hears of ${pending.invocation.request.label}: ${end}`, () =>
      this.hear(pending, outcome),
    );
  }

  private hear(pending: Pending, outcome: Outcome): void {
    if (this.pending !== pending) return;
    this.pending = undefined;
    const place = this.parts.oracle.complete(pending.invocation, outcome);
    if (pending.invocation.request.isLocal) this.localFloor = Math.max(this.localFloor, place);
    if (outcome.kind === 'refused' && sendsAway.has(outcome.error.reason)) this.home.leave(undefined);
    pending.done(outcome);
  }
}
