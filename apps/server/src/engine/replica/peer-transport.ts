import { type Removal } from '../apply/cluster-state.js';
import { type ConfState, type MemberId } from '../raft/message.js';
import { type PeerMessage } from './peer-message.js';

export { type Removal };

/** A snapshot in a file on this member's disk. */
export interface SnapshotFile {
  /** The last entry that the snapshot includes, and its term. */
  readonly index: number;
  readonly term: number;
  /** The configuration in force at `index`. */
  readonly confState: ConfState;
  readonly path: string;
}

/**
 * A snapshot that another member sent. The file is complete and all its checksums are right. The receiver
 * must remove it.
 */
export interface ReceivedSnapshot extends SnapshotFile {
  readonly from: MemberId;
  /** The sender's term when it began to send. */
  readonly senderTerm: number;
}

/** A snapshot was not sent, because its receiver has no space for it. */
export class ReceiverFullError extends Error {}

/** CRC-32 digests of the rows without a checksum, after the entry at `index`. */
export interface RowDigest {
  readonly index: number;
  readonly rows: number;
  /** The password hashes of app tokens are not in `rows`. They are comparable only if their costs are equal. */
  readonly tokenCosts: number;
  readonly tokenHashes: number;
}

export interface DataCondition {
  /** `scanning` lasts from a start or an installed snapshot to the end of the first scan. */
  readonly state: 'scanning' | 'passed' | 'damaged';
  readonly digests: readonly RowDigest[];
}

/** What a member reports to another one that considers leaving service, or checks its data. */
export interface MemberCondition {
  /** True if it has no fault, knows a leader, and sees its entries committed. */
  readonly isWorking: boolean;
  readonly isDiskFull: boolean;
  readonly appliedIndex: number;
  /** Its longest recent wait for the log, in election timeouts, or in seconds if those are longer. */
  readonly slowestWrite: number;
  /** Undefined if the member does not check its data. */
  readonly data?: DataCondition | undefined;
}

/**
 * The network between members, as the replica sees it. `send` never blocks and never fails. Messages that
 * cannot be sent are dropped, and Raft sends newer ones later. Messages may arrive late, twice, in another
 * order, or never.
 */
export interface PeerTransport {
  send(messages: readonly PeerMessage[]): void;
  /**
   * Sets all other members of the cluster, with their peer URLs. Must be called after every change.
   * Connections to other members are closed.
   */
  setPeers(peers: ReadonlyMap<MemberId, readonly string[]>): void;
  /**
   * Sends a snapshot. After a broken connection the transfer continues where it ended. Resolves when the
   * receiver has all of it and its checksums are right. Rejects when the transfer fails. The file must exist
   * until then. A member gets one snapshot at a time.
   */
  sendSnapshot(to: MemberId, senderTerm: number, state: SnapshotFile): Promise<void>;
  /** The newest command format that the member has said it reads. It is 1 for members that have said nothing. */
  commandFormatOf(member: MemberId): number;
  /** Asks a member for its clients. Rejects when it does not answer in time. */
  askForClients(member: MemberId, request: Uint8Array, timeoutMs: number): Promise<Uint8Array>;
  /** Answers that question of another member. The engine sets it. */
  onAskedForClients?: ((request: Uint8Array) => Uint8Array) | undefined;
  /** Rejects if the member does not respond in time. */
  requestCondition(member: MemberId, timeoutMs: number): Promise<MemberCondition>;
  /**
   * Resolves with true if the member responds at one of these URLs in time, and a clone of it at none. The URLs need
   * not be registered.
   */
  respondsAt?(member: MemberId, urls: readonly string[], timeoutMs: number): Promise<boolean>;
  /** Resolves with the peer URLs that another member has for this one, or undefined if none responds in time. */
  requestOwnUrls?(timeoutMs: number): Promise<readonly string[] | undefined>;
  /** Returns this member's response to a request for its condition. The engine sets it. */
  condition?: (() => MemberCondition) | undefined;
  /** Called with each message that arrived. Cluster and addressee were checked. The replica sets it. */
  onMessage: ((message: PeerMessage) => void) | undefined;
  /** Called with each snapshot that arrived completely. The replica sets it. */
  onSnapshot: ((state: ReceivedSnapshot) => void) | undefined;
  /**
   * Called when a member's connection has closed and a new one is refused, and again after any messages of
   * that member that arrive later. The replica sets it.
   */
  onUnreachable: ((member: MemberId) => void) | undefined;
  /** Called when messages to this member may have been lost. The replica sets it. */
  onSendFailed: ((member: MemberId) => void) | undefined;
  /** Called when the cluster says that this member was removed. The replica sets it. */
  onRemoved: ((removal: Removal) => void) | undefined;
  /** Returns how a member was removed, if it was. Such a member is rejected, and told why. The replica sets it. */
  removalOf?: ((member: MemberId) => Removal | undefined) | undefined;
  /** Returns the command format of the cluster. Members that do not read it are refused. The replica sets it. */
  commandFormat?: (() => number) | undefined;
  close(): Promise<void>;
}

/** The transport of a member without other members. */
export class NoPeers implements PeerTransport {
  onMessage: PeerTransport['onMessage'];
  onSnapshot: PeerTransport['onSnapshot'];
  onUnreachable: PeerTransport['onUnreachable'];
  onSendFailed: PeerTransport['onSendFailed'];
  onRemoved: PeerTransport['onRemoved'];

  send(): void {}

  setPeers(): void {}

  commandFormatOf(): number {
    return 1;
  }

  sendSnapshot(to: MemberId): Promise<void> {
    return unreachable(to);
  }

  askForClients(member: MemberId): Promise<Uint8Array> {
    return unreachable(member);
  }

  requestCondition(member: MemberId): Promise<MemberCondition> {
    return unreachable(member);
  }

  close(): Promise<void> {
    return Promise.resolve();
  }
}

function unreachable(member: MemberId): Promise<never> {
  return Promise.reject(
    new Error(`member ${member.toString(16)} cannot be reached: this member has no peers`),
  );
}
