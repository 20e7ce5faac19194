import {
  GrpcServer,
  GrpcStatus,
  type Pipe,
  type ServerCall,
  type StreamCall,
  type StreamHandler,
  type UnaryCall,
} from '@conclave/grpc';
import { type MemberId } from '../engine/raft/message.js';
import { type PeerTransport, type Removal } from '../engine/replica/peer-transport.js';
import { MalformedMessageError } from './byte-fields.js';
import { encodeCondition } from './condition-codec.js';
import { IncomingStreams } from './incoming-streams.js';
import {
  encodeGreeting,
  encodeProbeResponse,
  type Introduction,
  introductionOf,
  isPassing,
  isRefusal,
  peerPaths,
  type IntroductionRefusal,
  refusal,
  refusalTrailers,
} from './introduction.js';
import { decodeBatch } from './message-codec.js';
import { type WireMessage } from './message-kinds.js';
import { idText, type PeerDependencies } from './peer-dependencies.js';
import { type RemotePeer } from './remote-peer.js';

type RegisteredPeer = Pick<RemotePeer, 'urls' | 'knowsOtherProcess' | 'confirmOtherProcess'>;

/** Receives what arrives from other members. */
export interface PeerReceiver {
  /** True when messages are accepted. */
  readonly isRunning: boolean;
  /** Undefined unless the member was removed. */
  knownRemovalOf(member: MemberId): Removal | undefined;
  /** The command format of the cluster. Every member must read it. */
  readonly neededCommandFormat: number;
  /** The connections to a member's registered URLs. Undefined when the configuration does not have it. */
  registeredPeer(member: MemberId): RegisteredPeer | undefined;
  /**
   * Another member has opened a stream. Returns false when the member is unknown and names no URL at which it
   * can be answered.
   */
  introduced(introduction: Introduction): boolean;
  take(message: WireMessage): void;
  /** A message stream of this member has ended, and all its messages were taken. */
  streamEnded(member: MemberId): void;
  openSnapshot(call: StreamCall, introduction: Introduction): StreamHandler;
  /** Answers a member that asks for this one's clients. Undefined while this member is starting. */
  answerAboutClients(request: Uint8Array): Uint8Array | undefined;
  /** Returns this member's report for the Cluster page. Unset while this member is starting. */
  readonly report?: ((request: Uint8Array) => Promise<Uint8Array>) | undefined;
  readonly condition?: PeerTransport['condition'];
}

/**
 * Returns the encoded `MemberListResponse`, with what this member knows about its cluster. Undefined while it
 * knows nothing yet.
 */
export type ListMembers = () => Promise<Uint8Array | undefined>;

const ignoring: StreamHandler = { message() {}, halfClose() {}, cancel() {} };

/**
 * The gRPC methods that a member serves to other members. Calls that are meant for another member or cluster
 * are refused.
 */
export class PeerService {
  private readonly server: GrpcServer;
  private readonly incoming = new IncomingStreams();
  /** Set as soon as the member runs. */
  listMembers: ListMembers = () => Promise.resolve(undefined);

  constructor(
    private readonly context: PeerDependencies,
    private readonly host: PeerReceiver,
  ) {
    const { limits, runtime, onDefect } = context;
    const keepaliveIntervalMs = 2 * limits.keepaliveIntervalMs;
    this.server = new GrpcServer(
      {
        maxReceiveBytes: limits.receiveBytesMax,
        keepaliveIntervalMs,
        keepaliveTimeoutMs: limits.keepaliveTimeoutMs,
        handshakeTimeoutMs: limits.handshakeTimeoutMs,
        // Members may ping each other as often as they like.
        minPingIntervalMs: 0,
        maxConcurrentStreams: 64,
        http2: { initialWindowSize: 4 << 20, connectionWindowSize: 8 << 20, maxPings: 100_000 },
        onDefect,
      },
      runtime,
    );
    this.server.register(peerPaths.messages, { kind: 'stream', open: (call) => this.openMessages(call) });
    this.server.register(peerPaths.state, { kind: 'stream', open: (call) => this.openSnapshot(call) });
    this.server.register(peerPaths.probe, {
      kind: 'unary',
      handle: (_, call) => call.respond(encodeProbeResponse(context.processId)),
    });
    this.server.register(peerPaths.clients, {
      kind: 'unary',
      handle: (request, call) => void this.respondToMember(call, () => host.answerAboutClients(request)),
    });
    this.server.register(peerPaths.report, {
      kind: 'unary',
      handle: (request, call) => void this.respondToMember(call, () => host.report?.(request)),
    });
    this.server.register(peerPaths.condition, {
      kind: 'unary',
      handle: (_, call) =>
        void this.respondToMember(call, () => host.condition && encodeCondition(host.condition())),
    });
    this.server.register(peerPaths.members, {
      kind: 'unary',
      handle: (_, call) => {
        this.listMembers().then(
          (list) => {
            if (list !== undefined) call.respond(list);
            else call.fail(GrpcStatus.Unavailable, 'this member does not know its cluster yet');
          },
          (error: unknown) => onDefect(error, peerPaths.members),
        );
      },
    });
  }

  serve(pipe: Pipe, head: Uint8Array): void {
    this.server.serve(pipe, head);
  }

  hasStreamFrom(member: MemberId): boolean {
    return this.incoming.has(member);
  }

  /** Ends the streams of members that were removed. The error tells them about their removal. */
  refuseRemoved(): void {
    for (const member of this.incoming.members) {
      const problem = this.removalProblemOf(member);
      if (problem !== undefined) for (const call of this.incoming.take(member)) failRefused(call, problem);
    }
  }

  close(): Promise<void> {
    return this.server.close();
  }

  /**
   * A clone has its original's member ID and URLs, so only the process ID tells them apart. The process that responds at
   * the registered URL is the member. A caller waits for a new response from there, because an earlier one may be from
   * the process that the caller has replaced in a restart.
   */
  private openMessages(call: StreamCall): StreamHandler {
    const introduction = introductionOf(call.metadata);
    if (isRefusal(introduction) || this.addressProblemOf(introduction) !== undefined)
      return this.acceptMessages(call);
    const { from, processId } = introduction;
    if (processId === undefined) {
      this.refuse(call, idText(from), versionRejection(from));
      return ignoring;
    }
    const peer = this.host.registeredPeer(from);
    if (peer?.knowsOtherProcess(processId) !== true) return this.acceptMessages(call);
    let handler: StreamHandler | undefined;
    void peer.confirmOtherProcess(processId).then((isClone) => {
      if (handler !== undefined) return;
      if (isClone) this.refuse(call, idText(from), cloneRejection(from, peer.urls, call.remote.address));
      else handler = this.acceptMessages(call);
    });
    // A member sends no message before the greeting.
    return {
      message: (batch) => handler?.message(batch),
      halfClose: () => handler?.halfClose(),
      cancel: (...reason) => (handler ??= ignoring).cancel(...reason),
    };
  }

  private acceptMessages(call: StreamCall): StreamHandler {
    const introduction = this.admit(call);
    if (introduction === undefined) return ignoring;
    const replaced = this.incoming.add(introduction, call);
    replaced?.fail(GrpcStatus.Aborted, 'replaced by a newer stream of the same member');
    call.send(encodeGreeting({ clusterId: this.context.clusterId, memberId: introduction.to }));
    const forget = (): void => {
      this.incoming.delete(introduction, call);
      this.host.streamEnded(introduction.from);
    };
    return {
      message: (batch) => this.receive(call, batch, introduction),
      halfClose: () => {
        forget();
        call.end();
      },
      cancel: forget,
    };
  }

  private receive(call: StreamCall, batch: Uint8Array, { from, to }: Introduction): void {
    const { receivedBytes, receiveFailures } = this.context.metrics.of(from);
    receivedBytes.add(batch.length);
    try {
      decodeBatch(batch, { from, to }, (message) => this.host.take(message));
    } catch (error) {
      if (!(error instanceof MalformedMessageError)) throw error;
      receiveFailures.add(1);
      this.refuse(call, idText(from), refusal('malformed', error.message));
    }
  }

  private openSnapshot(call: StreamCall): StreamHandler {
    const introduction = this.admit(call);
    return introduction === undefined ? ignoring : this.host.openSnapshot(call, introduction);
  }

  private async respondToMember(
    call: UnaryCall,
    respond: () => Promise<Uint8Array> | Uint8Array | undefined,
  ): Promise<void> {
    const introduction = introductionOf(call.metadata);
    const problem = isRefusal(introduction) ? introduction : this.addressProblemOf(introduction);
    if (problem !== undefined) return failRefused(call, problem);
    try {
      const answer = await respond();
      if (answer !== undefined) call.respond(answer);
      else call.fail(GrpcStatus.Unavailable, 'this member is still starting');
    } catch (error) {
      // A later release may ask something that this one does not understand.
      call.fail(GrpcStatus.InvalidArgument, error instanceof Error ? error.message : String(error));
    }
  }

  /** Checks the caller. Returns undefined when the call was refused. */
  private admit(call: StreamCall): Introduction | undefined {
    const introduction = introductionOf(call.metadata);
    const problem = isRefusal(introduction) ? introduction : this.problemOf(introduction);
    if (problem === undefined) return introduction as Introduction;
    const peer = isRefusal(introduction) ? call.remote.address : idText(introduction.from);
    this.refuse(call, peer, problem);
    return undefined;
  }

  /** Returns the refusal of a caller that is no member, or that looks for another one. */
  private addressProblemOf(introduction: Introduction): IntroductionRefusal | undefined {
    const { clusterId, memberId } = this.context;
    const { from, to } = introduction;
    if (introduction.clusterId !== clusterId) {
      const other = introduction.clusterId.toString(16);
      return refusal(
        'cluster',
        `this member belongs to cluster ${clusterId.toString(16)}, the caller to ${other}`,
      );
    }
    if (to !== memberId) {
      return refusal(
        'receiver',
        `this is member ${idText(memberId)}, the caller looks for ${idText(to)}. After a restore, check that both ` +
          'were restored from the same file, with the same member list, options and version.',
      );
    }
    if (from === memberId)
      return refusal('own-id', `the caller uses the id of this member, ${idText(memberId)}`);
    return this.removalProblemOf(from);
  }

  private removalProblemOf(member: MemberId): IntroductionRefusal | undefined {
    const removal = this.host.knownRemovalOf(member);
    return removal && { ...refusal('removed', 'the calling member was removed from the cluster'), removal };
  }

  private problemOf(introduction: Introduction): IntroductionRefusal | undefined {
    const problem = this.addressProblemOf(introduction);
    if (problem !== undefined) return problem;
    const { from } = introduction;
    if (introduction.commandFormat < this.host.neededCommandFormat) {
      return refusal(
        'protocol',
        `member ${idText(from)} cannot read this cluster's command format: upgrade it to the release of the ` +
          'other members, or a later one',
      );
    }
    if (!this.host.isRunning) return refusal('starting', 'this member is still starting');
    if (!this.host.introduced(introduction)) {
      return refusal('unknown', `member ${idText(from)} is unknown here, and did not send its peer URLs`);
    }
    return undefined;
  }

  private refuse(call: StreamCall, peer: string, problem: IntroductionRefusal): void {
    failRefused(call, problem);
    if (isPassing(problem.cause)) return;
    const { address } = call.remote;
    const message = `rejected another member: ${problem.message}`;
    this.context.refusals.say(`${peer}@${address}`, problem.cause, message, { remote: address });
  }
}

/** Every supported version sends a process ID. Without one, a clone of the caller could not be recognized. */
function versionRejection(member: MemberId): IntroductionRefusal {
  return refusal(
    'protocol',
    `member ${idText(member)} runs an unsupported version of Conclave. Upgrade every member to 0.6.0 first, or ` +
      'stop all members and start them with the new version.',
  );
}

function cloneRejection(
  member: MemberId,
  registered: readonly string[],
  address: string,
): IntroductionRefusal {
  const id = idText(member);
  return refusal(
    'twin',
    `member ${id} runs twice: at the peer URLs ${registered.join(',')} and, with a copy of its data directory, on ` +
      `${address}, which is rejected. Stop the copy. To make it a new member, move its data directory aside, run ` +
      'conclave member add, and start it with the flags that this prints. To move the member, follow "Move members ' +
      'to new addresses" in the manual.',
  );
}

function failRefused(call: ServerCall, { cause, code, message, removal }: IntroductionRefusal): void {
  call.fail(code, message, refusalTrailers(cause, removal));
}
