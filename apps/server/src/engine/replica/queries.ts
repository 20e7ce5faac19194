import { ProtocolError, type ProtocolErrorName, protocolErrors } from '@conclave/protocol';
import { type Caller } from '../auth/caller.js';
import { type MemberId } from '../raft/message.js';
import { type KnownLeader } from './forwarding.js';
import { type Query, type QueryMethod, type QueryReply } from './peer-message.js';

/** Called exactly once, with an error, or with the fields of the response behind its header. */
export type QueryDone = (error: ProtocolError | undefined, body: Uint8Array | undefined) => void;

/** A question that may be repeated is asked again after this time. */
const repeatAfterMs = 500;

/**
 * How long to wait for the answer of a former leader. A leader that hands over answers soon after its
 * successor is known.
 */
const formerLeaderMs = 500;

const never = Number.POSITIVE_INFINITY;

/** A question to the leader. */
export interface Question {
  readonly caller: Caller;
  readonly method: QueryMethod;
  readonly payload: Uint8Array;
  /** Returns false once the client has gone. The question is then not sent again. */
  readonly isAwaited?: () => boolean;
}

interface Asked extends Question {
  readonly deadline: number;
  /** If there is no leader, the question fails at this time. */
  readonly leaderlessUntil: number;
  readonly done: QueryDone;
  /** The term of the leader that got the question. 0 while it waits for a leader. */
  readonly term: number;
  readonly sentAt: number;
  /** Until when to wait for the answer, after the asked member has lost its leadership. */
  readonly formerUntil: number;
}

/**
 * The questions of this member to the leader. Questions about leases are repeated until there is an answer. A
 * membership change is sent only once to a leader. It is sent to the next leader only when the former one has
 * said that it did not begin the change. If the former leader is silent, it may have begun, and the caller
 * gets "leader changed".
 *
 * Invariant: a request number belongs to one question and one term. Retries in that term keep the number, so
 * that a response still counts when it takes longer than the retry interval.
 */
export class Queries {
  private readonly asked = new Map<number, Asked>();
  private sequence = 0;

  constructor(
    private readonly member: MemberId,
    private readonly boot: bigint,
    private readonly limits: { readonly timeoutMs: number; readonly leaderlessMs: number },
    private readonly send: (query: Query) => void,
  ) {}

  get count(): number {
    return this.asked.size;
  }

  ask(asked: Question, known: KnownLeader, nowMs: number, done: QueryDone): void {
    const { timeoutMs, leaderlessMs } = this.limits;
    const question = {
      ...asked,
      deadline: nowMs + timeoutMs,
      leaderlessUntil: nowMs + leaderlessMs,
      done,
    };
    this.put({ ...question, term: 0, sentAt: nowMs, formerUntil: never }, known, nowMs);
  }

  answered({ request, boot, error, payload }: QueryReply, known: KnownLeader, nowMs: number): void {
    const question = this.asked.get(request);
    if (question === undefined || boot !== this.boot) return;
    this.asked.delete(request);
    if (error === undefined) return question.done(undefined, payload);
    // The asked member does not lead and has done nothing. So the question goes to the present leader, if it
    // is known.
    if (error === 'NotLeader' && known.term > question.term) this.put(question, known, nowMs);
    else if (error === 'NotLeader') this.wait(question, nowMs);
    else question.done(ProtocolError.of(isErrorName(error) ? error : 'Unhealthy'), undefined);
  }

  /** The leader has changed, or there is none any more. */
  leaderChanged(known: KnownLeader, nowMs: number): void {
    for (const [request, question] of [...this.asked]) {
      if (question.term === known.term || (question.term === 0 && known.leader === 0n)) continue;
      this.asked.delete(request);
      if (question.term === 0 || isRepeatable(question.method)) this.put(question, known, nowMs);
      else this.asked.set(request, awaitingFormer(question, nowMs));
    }
  }

  tick(known: KnownLeader, nowMs: number): void {
    if (this.asked.size === 0) return;
    for (const [request, question] of [...this.asked]) {
      const isLeaderless = question.term === 0 && known.leader === 0n;
      if (question.deadline <= nowMs || (isLeaderless && question.leaderlessUntil <= nowMs)) {
        this.asked.delete(request);
        question.done(ProtocolError.of(isLeaderless ? 'NoLeader' : 'Timeout'), undefined);
      } else if (question.formerUntil <= nowMs) {
        this.asked.delete(request);
        question.done(ProtocolError.of('LeaderChanged'), undefined);
      } else if (
        question.term === 0 ||
        (isRepeatable(question.method) && nowMs - question.sentAt >= repeatAfterMs)
      ) {
        this.asked.delete(request);
        this.put(question, known, nowMs, question.term === known.term ? request : undefined);
      }
    }
  }

  /**
   * This member leads now. Removes and returns the questions that it must answer itself. Those that a former
   * leader may have begun stay.
   */
  takeWaiting(nowMs: number): readonly (Question & { readonly done: QueryDone })[] {
    const all: Asked[] = [];
    for (const [request, question] of [...this.asked]) {
      this.asked.delete(request);
      if (question.term === 0 || isRepeatable(question.method)) all.push(question);
      else this.asked.set(request, awaitingFormer(question, nowMs));
    }
    return all;
  }

  failAll(error: ProtocolError): void {
    const all = [...this.asked.values()];
    this.asked.clear();
    for (const { done } of all) done(error, undefined);
  }

  private wait(question: Asked, nowMs: number): void {
    this.asked.set(++this.sequence, { ...question, term: 0, sentAt: nowMs, formerUntil: never });
  }

  private put(question: Asked, { leader, term }: KnownLeader, nowMs: number, retried?: number): void {
    if (question.isAwaited?.() === false) return question.done(ProtocolError.of('Canceled'), undefined);
    if (leader === 0n || leader === this.member) return this.wait(question, nowMs);
    const request = retried ?? ++this.sequence;
    this.asked.set(request, { ...question, term, sentAt: nowMs, formerUntil: never });
    const { member: from, boot } = this;
    const { caller, method, payload } = question;
    this.send({ kind: 'query', from, to: leader, term, request, boot, caller, method, payload });
  }
}

function awaitingFormer(question: Asked, nowMs: number): Asked {
  return { ...question, formerUntil: Math.min(question.formerUntil, nowMs + formerLeaderMs) };
}

/** True when it does no harm to ask twice. */
function isRepeatable(method: QueryMethod): boolean {
  return method === 'lease-keep-alive' || method === 'lease-time-to-live';
}

function isErrorName(text: string): text is ProtocolErrorName {
  return Object.hasOwn(protocolErrors, text);
}
