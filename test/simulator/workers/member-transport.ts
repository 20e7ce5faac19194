import {
  TransportError,
  type StreamOptions,
  type Transport,
  type TransportObserver,
  type TransportOptions,
  type TransportStream,
  type UnaryOptions,
} from '@conclave/client';
import { type Guest } from '@conclave/grpc';
import { etcdserverpb, GrpcStatus, joined } from '@conclave/protocol';
import { administrator, requestContext } from '../clients/connection.js';
import { type Invocation, type Outcome, type Request } from '../clients/invocation.js';
import { isTurnedAway, isUnknown } from '../checks/oracle.js';
import { type Member } from '../world/member.js';
import { MemberStream } from './member-stream.js';
import { sdkRequest } from './sdk-requests.js';
import { refused, statusOf } from './transport-errors.js';
import { type ProcessParts } from './worker-process.js';

const grantPath = '/etcdserverpb.Lease/LeaseGrant';
const revokePath = '/etcdserverpb.Lease/LeaseRevoke';

/** A call whose caller still waits. */
interface Waiting {
  fail(error: TransportError): void;
}

/**
 * One connection of the production client to one simulated member. Every answer is checked like those of all
 * other clients. Several calls may be under way, and may overtake each other.
 *
 * Invariant: `waiting` and `streams` hold every call and stream that has not ended for the client.
 */
export class MemberTransport implements Transport, Guest {
  canMove = true;
  /** True when the client has closed the connection after the member asked it to move. */
  hasMoved = false;
  private wasAsked = false;
  private isDraining = false;
  private readonly waiting = new Set<Waiting>();
  private readonly streams = new Set<MemberStream>();
  private isClosed = false;
  /** Identifies the process of the member that the client is connected to. */
  private readonly generation: number;

  constructor(
    private readonly parts: ProcessParts,
    readonly member: Member | undefined,
    private readonly options: Pick<TransportOptions, 'onLost' | 'onAskedToMove'>,
  ) {
    this.generation =
      member === undefined || member.closedPortOf === member.generation ? 0 : member.generation;
  }

  get isOpen(): boolean {
    return !this.isClosed && this.isThere;
  }

  askToMove(destination?: number): void {
    const { path, number, gate } = this.parts;
    const hear = (): void => {
      this.wasAsked = true;
      if (!this.isClosed)
        this.options.onAskedToMove?.(() => void (this.canMove = this.wasAsked = false), destination);
    };
    path.at(path.arrival(), `worker ${number} is asked to move`, hear, gate);
  }

  drain(): void {
    this.isDraining = true;
  }

  closeIfOnlyStreams(): void {
    if (this.waiting.size === 0) this.lost();
  }

  private get isConnected(): boolean {
    return this.isOpen && !this.isDraining;
  }

  /** True when the member serves, and is still the same process. */
  private get isThere(): boolean {
    const { member } = this;
    return member?.engine !== undefined && member.generation === this.generation;
  }

  unary(path: string, bytes: Uint8Array, options: UnaryOptions): Promise<Uint8Array> {
    if (!this.isConnected) return Promise.reject(refused());
    return new Promise((resolve, reject) => {
      const { schedule, oracle, clock, leases } = this.parts;
      const request = sdkRequest(path, bytes, (ttl) => leases.name(ttl));
      if (path === revokePath) this.checkRevocation(bytes);
      const invocation = oracle.invoke(request, administrator, schedule.now, 0);
      const finish = (): boolean => {
        timer.cancel();
        options.signal?.removeEventListener('abort', onAbort);
        return this.waiting.delete(waiting);
      };
      const waiting: Waiting = {
        fail: (error) => {
          if (finish()) reject(error);
        },
      };
      const onAbort = (): void => waiting.fail(new TransportError(GrpcStatus.Canceled, 'cancelled', true));
      const late = (): void => waiting.fail(new TransportError(GrpcStatus.DeadlineExceeded, 'late', true));
      const timer = clock.setTimer(options.timeoutMs, late);
      options.signal?.addEventListener('abort', onAbort, { once: true });
      this.waiting.add(waiting);
      this.send(request, invocation, (outcome) => {
        if (!this.waiting.has(waiting)) return;
        oracle.complete(invocation, outcome);
        if (outcome.kind === 'refused') return waiting.fail(statusOf(outcome.error));
        if (outcome.kind !== 'ok' || !finish()) return;
        if (path === grantPath) leases.granted(outcome.response, invocation.calledAt);
        resolve(outcome.response);
      });
    });
  }

  private checkRevocation(bytes: Uint8Array): void {
    try {
      this.parts.leases.revocations.revoking(etcdserverpb.LeaseRevokeRequest.decode(bytes).ID);
    } catch (violation) {
      // The client would treat a thrown violation as a failed call.
      this.parts.schedule.fail(violation);
    }
  }

  stream(path: string, { metadata }: StreamOptions, observer: TransportObserver): TransportStream {
    const { member, parts } = this;
    const stream = new MemberStream(parts, member, metadata.hasleader === 'true', {
      message: (bytes) => observer.message(bytes),
      end: (error) => {
        this.streams.delete(stream);
        observer.end(error);
      },
    });
    this.streams.add(stream);
    if (this.isConnected) stream.open(path);
    else stream.refuse();
    return stream;
  }

  /** The client dies, and its connections end. */
  abandon(): void {
    this.isClosed = true;
    for (const stream of this.streams) stream.cancel();
  }

  close(): void {
    if (this.isClosed) return;
    this.isClosed = true;
    this.hasMoved = this.wasAsked;
    this.parts.transports.delete(this);
    for (const stream of this.streams) stream.cancelAtMember();
    this.failAll(new TransportError(GrpcStatus.Unavailable, 'the connection was closed', true));
  }

  /** The member died. The client learns that at once, or, if it is stopped, when it continues. */
  lost(): void {
    this.parts.gate.pass(() => {
      if (this.isClosed) return;
      this.isClosed = true;
      this.parts.transports.delete(this);
      const error = new TransportError(GrpcStatus.Unavailable, 'the connection broke', true);
      this.failAll(error);
      this.options.onLost(error);
    });
  }

  private failAll(error: TransportError): void {
    for (const waiting of [...this.waiting]) waiting.fail(error);
    for (const stream of [...this.streams]) stream.fail(error);
  }

  private send(request: Request, invocation: Invocation, hear: (outcome: Outcome) => void): void {
    const { path, number, gate } = this.parts;
    path.at(path.arrival(), `worker ${number} calls ${request.label} at m${this.member!.number}`, () => {
      // The request arrives even if its caller has given up by then.
      if (this.isThere) this.member!.enter(() => this.arrived(request, invocation, reply));
    });
    const reply = (outcome: Outcome): void => {
      const end = outcome.kind === 'refused' ? outcome.error.message : outcome.kind;
      const label = `worker ${number} hears of ${request.label}: ${end}`;
      path.at(path.arrival(), label, () => hear(outcome), gate);
    };
  }

  /** The member accepts the call. */
  private arrived(request: Request, invocation: Invocation, reply: (outcome: Outcome) => void): void {
    const member = this.member!;
    const { log } = this.parts;
    const method = member.engine?.methods.get(request.path);
    if (method?.kind !== 'unary') return;
    const { command } = request;
    const { boot } = member;
    if (command !== undefined) log.propose(boot, command.kind, command.payload, invocation);
    let isInCall = true;
    method.call(request.bytes, requestContext(), (error, response) => {
      invocation.repliedAt = request.isOfLeader ? log.last : member.log.applied;
      const isRefused = error !== undefined && (isInCall || isTurnedAway(error));
      if (command !== undefined && isRefused) log.withdraw(boot, command.kind, command.payload, invocation);
      else if (command !== undefined && !isUnknown(error)) {
        log.answered(boot, command.kind, command.payload, invocation, error === undefined);
      }
      reply(
        error === undefined
          ? { kind: 'ok', response: joined(response!).slice() }
          : { kind: 'refused', error },
      );
    });
    isInCall = false;
  }
}
