import { Buffer } from 'node:buffer';
import { GrpcStatus, type IncomingMetadata, type MetadataEntries } from '@conclave/grpc';
import { newestCommandFormat } from '../engine/apply/command.js';
import { type MemberId } from '../engine/raft/message.js';
import { type Removal } from '../engine/replica/peer-transport.js';
import { FieldCursor, FieldWriter, MalformedMessageError } from './byte-fields.js';
import { type Lane } from './message-kinds.js';

/** The version of the protocol between members. Members with different versions do not talk to each other. */
export const protocolVersion = 1;

export const peerPaths = {
  messages: '/conclave.Peer/Messages',
  state: '/conclave.Peer/State',
  probe: '/conclave.Peer/Probe',
  members: '/conclave.Peer/Members',
  clients: '/conclave.Peer/Clients',
  report: '/conclave.Peer/Report',
  condition: '/conclave.Peer/Condition',
} as const;

/** The sender, and the member that it wants to reach. Every stream begins with this. */
export interface Introduction {
  readonly clusterId: bigint;
  readonly from: MemberId;
  readonly to: MemberId;
  /** The URLs of the sender. A receiver that does not know the sender yet answers there. */
  readonly peerUrls: readonly string[];
  readonly lane: Lane;
  /** The newest command format that the sender reads. It is 1 if the metadata names none. */
  readonly commandFormat: number;
  /** A random ID that tells a member from its clone. Only message streams carry it, and they must. */
  readonly processId?: bigint | undefined;
}

/** Why a member refuses to talk to another one. */
export type RefusalCause =
  | 'protocol'
  | 'cluster'
  | 'receiver'
  | 'own-id'
  | 'twin'
  | 'removed'
  | 'starting'
  | 'unknown'
  | 'malformed';

export interface IntroductionRefusal {
  readonly cause: RefusalCause;
  readonly code: GrpcStatus;
  readonly message: string;
  /** Only with the cause `removed`. */
  readonly removal?: Removal;
}

const urlsMax = 16;
const urlBytesMax = 512;
const names = {
  protocol: 'conclave-peer-protocol',
  cluster: 'conclave-cluster-id',
  from: 'conclave-from',
  to: 'conclave-to',
  urls: 'conclave-peer-urls-bin',
  lane: 'conclave-lane',
  commandFormat: 'conclave-command-format',
  process: 'conclave-process-id',
  refusal: 'conclave-refusal',
  removal: 'conclave-removal',
} as const;

/** Encodes the introduction as metadata of a call. */
export function metadataOf(introduction: Omit<Introduction, 'commandFormat'>): MetadataEntries {
  return {
    [names.protocol]: String(protocolVersion),
    [names.cluster]: introduction.clusterId.toString(16),
    [names.from]: introduction.from.toString(16),
    [names.to]: introduction.to.toString(16),
    [names.urls]: introduction.peerUrls.map((url) => Buffer.from(url, 'utf8')),
    [names.lane]: introduction.lane,
    [names.commandFormat]: String(newestCommandFormat),
    ...(introduction.processId !== undefined && { [names.process]: introduction.processId.toString(16) }),
  };
}

/**
 * Decodes an introduction. Returns a refusal when the metadata is none. The caller decides whether to accept
 * the sender.
 */
export function introductionOf(metadata: IncomingMetadata): Introduction | IntroductionRefusal {
  const protocol = metadata.get(names.protocol);
  if (protocol !== String(protocolVersion)) {
    return refusal(
      'protocol',
      `the peer uses version ${quoted(protocol)} of the member protocol, this member ${protocolVersion}`,
    );
  }
  const clusterId = idOf(metadata.get(names.cluster));
  const from = idOf(metadata.get(names.from));
  const to = idOf(metadata.get(names.to));
  const lane = metadata.get(names.lane);
  if (clusterId === undefined || from === undefined || to === undefined || from === 0n) {
    return refusal('malformed', 'the introduction lacks ids');
  }
  if (lane !== 'urgent' && lane !== 'bulk') return refusal('malformed', `there is no lane ${quoted(lane)}`);
  const urls = metadata.getAllBinary(names.urls);
  if (urls.length > urlsMax || urls.some(({ length }) => length > urlBytesMax)) {
    return refusal('malformed', 'the introduction has too many or too long URLs');
  }
  const peerUrls = urls.map((url) => Buffer.from(url).toString('utf8'));
  const commandFormat = Number(metadata.get(names.commandFormat) ?? 1);
  if (!Number.isSafeInteger(commandFormat)) return refusal('malformed', 'the command format is not a number');
  const processId = idOf(metadata.get(names.process));
  return { clusterId, from, to, lane, peerUrls, commandFormat, processId };
}

const codes: Readonly<Record<RefusalCause, GrpcStatus>> = {
  protocol: GrpcStatus.FailedPrecondition,
  cluster: GrpcStatus.FailedPrecondition,
  receiver: GrpcStatus.FailedPrecondition,
  'own-id': GrpcStatus.FailedPrecondition,
  twin: GrpcStatus.FailedPrecondition,
  removed: GrpcStatus.PermissionDenied,
  starting: GrpcStatus.Unavailable,
  unknown: GrpcStatus.FailedPrecondition,
  malformed: GrpcStatus.InvalidArgument,
};

export function refusal(cause: RefusalCause, message: string): IntroductionRefusal {
  return { cause, code: codes[cause], message };
}

/** True when the next attempt may succeed without anybody's action. Such a refusal is not logged. */
export function isPassing(cause: RefusalCause): boolean {
  return cause === 'starting';
}

export function isRefusal(value: Introduction | IntroductionRefusal): value is IntroductionRefusal {
  return 'cause' in value;
}

/** The trailers of a refused call, which name the cause for programs. */
export function refusalTrailers(cause: RefusalCause, removal?: Removal): MetadataEntries {
  return { [names.refusal]: cause, ...(removal !== undefined && { [names.removal]: removal }) };
}

/** How this member was removed, according to a rejection with the cause `removed`. */
export function removalIn(trailers: IncomingMetadata | undefined): Removal {
  return trailers?.get(names.removal) === 'forced' ? 'forced' : 'requested';
}

/** The cause for which the other side refused a call. Undefined when the call ended for another reason. */
export function refusalCauseOf(trailers: IncomingMetadata | undefined): RefusalCause | undefined {
  const cause = trailers?.get(names.refusal);
  return cause !== undefined && Object.hasOwn(codes, cause) ? (cause as RefusalCause) : undefined;
}

/** The first message of the answer on every stream. It names the member that answers. */
export interface Greeting {
  readonly clusterId: bigint;
  readonly memberId: MemberId;
}

export function encodeGreeting({ clusterId, memberId }: Greeting): Uint8Array {
  const writer = new FieldWriter(17);
  writer.byte(protocolVersion);
  writer.uint64(clusterId);
  writer.uint64(memberId);
  return writer.written;
}

/** @throws MalformedMessageError */
export function decodeGreeting(bytes: Uint8Array): Greeting {
  const cursor = new FieldCursor(bytes);
  const version = cursor.byte();
  if (version !== protocolVersion) {
    throw new MalformedMessageError(
      `the peer responded with version ${version}, this member uses ${protocolVersion}`,
    );
  }
  const greeting = { clusterId: cursor.uint64(), memberId: cursor.uint64() };
  cursor.finish();
  return greeting;
}

/** The response to a probe names the process. */
export function encodeProbeResponse(processId: bigint): Uint8Array {
  const writer = new FieldWriter(8);
  writer.uint64(processId);
  return writer.written;
}

/** @throws MalformedMessageError */
export function processIdIn(probeResponse: Uint8Array): bigint {
  return new FieldCursor(probeResponse).uint64();
}

function idOf(text: string | undefined): bigint | undefined {
  return text !== undefined && /^[0-9a-f]{1,16}$/.test(text) ? BigInt(`0x${text}`) : undefined;
}

function quoted(text: string | undefined): string {
  return text === undefined ? 'none' : JSON.stringify(text.slice(0, 64));
}
