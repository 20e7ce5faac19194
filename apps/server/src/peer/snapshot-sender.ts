import { createHash, type Hash } from 'node:crypto';
import { type ClientStream, type GrpcChannel, GrpcError, GrpcStatus, type Timer } from '@conclave/grpc';
import { type Disk, type DiskFile } from '../engine/platform/disk.js';
import { type MemberId } from '../engine/raft/message.js';
import { ReceiverFullError, type SnapshotFile } from '../engine/replica/peer-transport.js';
import { metadataOf, peerPaths, refusalCauseOf } from './introduction.js';
import { type PeerDependencies } from './peer-dependencies.js';
import { PeerDialer } from './peer-dialer.js';
import { RetryDelay } from './retry-delay.js';
import { decodeAnswer, encodeChunk, encodeEnd, encodeHeader, type SnapshotHeader } from './snapshot-codec.js';

/** Thrown when a snapshot could not be sent to a member. */
export class SnapshotTransferError extends Error {
  override readonly name = 'StateTransferError';
}

/** The transfer is given up after this many consecutive attempts without progress. */
const fruitlessMax = 8;
/** How often the whole snapshot is sent again when its digest was wrong. */
const digestFailuresMax = 2;

/** True for errors that another attempt would only repeat. */
function isFinal(error: GrpcError): boolean {
  switch (error.code) {
    case GrpcStatus.FailedPrecondition:
    case GrpcStatus.PermissionDenied:
    case GrpcStatus.ResourceExhausted:
    case GrpcStatus.InvalidArgument:
    case GrpcStatus.Unimplemented:
      return true;
    default:
      return false;
  }
}

/**
 * Sends one snapshot to one member. It reads the file as fast as the member takes it, at most one chunk
 * ahead. After a broken connection it continues at the offset that the member names.
 *
 * Invariant: `hash` covers exactly the first `hashed` bytes of the file, and `hashed` only grows.
 */
export class SnapshotSender {
  private readonly dialer: PeerDialer;
  private hash: Hash = createHash('sha256');
  private hashed = 0;
  private isCancelled = false;
  private cancelAttempt: (() => void) | undefined;
  private wake: (() => void) | undefined;
  private file!: DiskFile;
  private header!: SnapshotHeader;

  constructor(
    private readonly context: PeerDependencies,
    private readonly disk: Disk,
    private readonly to: MemberId,
    /** Called before each attempt, because the member may have new URLs. */
    private readonly urls: () => readonly string[],
    private readonly transfer: bigint,
  ) {
    this.dialer = new PeerDialer(context);
  }

  /**
   * @throws SnapshotTransferError when the member refuses or cannot be reached, DiskError when the file
   * cannot be read, ReceiverFullError.
   */
  async send(senderTerm: number, state: SnapshotFile): Promise<void> {
    this.file = await this.disk.open(state.path, 'read');
    try {
      const { index, term, confState } = state;
      const size = await this.file.size();
      this.header = { transfer: this.transfer, size, senderTerm, index, term, confState };
      await this.tryUntilDone();
    } finally {
      this.dialer.cancel();
      await this.file.close();
    }
  }

  /** Gives the transfer up. `send` then rejects. */
  cancel(): void {
    this.isCancelled = true;
    this.dialer.cancel();
    this.cancelAttempt?.();
    this.wake?.();
  }

  private async tryUntilDone(): Promise<void> {
    const { runtime, limits } = this.context;
    const delay = new RetryDelay(runtime, limits.retryFirstMs, limits.retryLongestMs);
    let fruitless = 0;
    let digestFailures = 0;
    let best = -1;
    for (let attempt = 0; ; attempt++) {
      const outcome = await this.attempt(attempt);
      if (outcome === 'done') return;
      if (this.isCancelled) throw new SnapshotTransferError('the snapshot transfer was abandoned');
      if (isFinal(outcome.error)) throw this.failure(outcome.error);
      if (outcome.error.code === GrpcStatus.DataLoss && outcome.acceptedTo === this.header.size)
        digestFailures++;
      fruitless = outcome.acceptedTo > best ? 0 : fruitless + 1;
      best = Math.max(best, outcome.acceptedTo);
      if (fruitless >= fruitlessMax || digestFailures > digestFailuresMax) throw this.failure(outcome.error);
      await this.pause(fruitless === 0 ? 0 : delay.next());
    }
  }

  private failure(error: GrpcError): Error {
    const cause = refusalCauseOf(error.metadata) ?? error.codeName;
    const Failure = error.code === GrpcStatus.ResourceExhausted ? ReceiverFullError : SnapshotTransferError;
    return new Failure(
      `the snapshot could not be sent to member ${this.to.toString(16)} (${cause}): ${error.message}`,
      { cause: error },
    );
  }

  private pause(milliseconds: number): Promise<void> {
    return new Promise((resolve) => {
      const timer = this.context.runtime.after(milliseconds, resolve);
      this.wake = () => {
        timer.cancel();
        resolve();
      };
    });
  }

  private async attempt(attempt: number): Promise<'done' | { error: GrpcError; acceptedTo: number }> {
    const { clusterId, memberId: from, peerUrls } = this.context;
    const urls = this.urls();
    let acceptedTo = -1;
    let channel: GrpcChannel | undefined;
    try {
      channel = await this.connect(urls[attempt % Math.max(1, urls.length)] ?? '');
      const metadata = metadataOf({ clusterId, from, to: this.to, peerUrls, lane: 'bulk' });
      const call = new SnapshotCall(this.context, channel.stream(peerPaths.state, { metadata }));
      this.cancelAttempt = () => call.giveUp('abandoned by the sender');
      if (this.isCancelled) this.cancelAttempt();
      call.send(encodeHeader(this.header));
      acceptedTo = await call.resumeOffset();
      this.dialer.cancel();
      const sent = (offset: number): void => void (acceptedTo = Math.max(acceptedTo, offset));
      await this.sendFrom(acceptedTo, call, sent);
      await call.done();
      return 'done';
    } catch (error) {
      if (error instanceof GrpcError) return { error, acceptedTo };
      throw error;
    } finally {
      this.cancelAttempt = undefined;
      void channel?.close();
    }
  }

  private connect(url: string): Promise<GrpcChannel> {
    return new Promise((resolve, reject) => {
      this.dialer.dial(url, (result) => (result instanceof Error ? reject(result) : resolve(result.channel)));
      if (this.isCancelled) this.dialer.cancel();
    });
  }

  private async sendFrom(start: number, call: SnapshotCall, sent: (offset: number) => void): Promise<void> {
    const { size } = this.header;
    const { chunkBytes } = this.context.limits;
    const { sentBytes } = this.context.metrics.of(this.to);
    if (start > size)
      throw new GrpcError(GrpcStatus.FailedPrecondition, 'the member has more than the snapshot');
    await this.hashUpTo(start);
    for (let offset = start; offset < size;) {
      const data = await this.file.read(offset, Math.min(chunkBytes, size - offset));
      if (data.length === 0) throw new SnapshotTransferError('the snapshot became shorter while it was sent');
      this.hashChunk(offset, data);
      const chunk = encodeChunk(offset, data);
      await call.sendWhenReady(chunk);
      sentBytes.add(chunk.length);
      offset += data.length;
      sent(offset);
    }
    await call.sendWhenReady(encodeEnd(this.hash.copy().digest()));
  }

  /**
   * Hashes the file up to `end`. The member may already have bytes that this object has not read, from an
   * earlier attempt.
   */
  private async hashUpTo(end: number): Promise<void> {
    while (this.hashed < end) {
      const length = Math.min(this.context.limits.chunkBytes, end - this.hashed);
      const data = await this.file.read(this.hashed, length);
      if (data.length === 0) throw new SnapshotTransferError('the snapshot became shorter while it was sent');
      this.hashChunk(this.hashed, data);
    }
  }

  private hashChunk(offset: number, data: Uint8Array): void {
    if (offset + data.length <= this.hashed) return;
    this.hash.update(data.subarray(this.hashed - offset));
    this.hashed = offset + data.length;
  }
}

/**
 * One stream of a transfer, with methods that wait. Every wait ends with the stream, and when there is no
 * progress for too long.
 */
class SnapshotCall {
  private answers: Uint8Array[] = [];
  private end: GrpcError | 'ok' | undefined;
  private hasRoom = true;
  private wake: (() => void) | undefined;

  constructor(
    private readonly context: PeerDependencies,
    private readonly stream: ClientStream,
  ) {
    stream.onMessage = (bytes) => {
      this.answers.push(bytes.slice());
      this.wake?.();
    };
    stream.onDrain = () => {
      this.hasRoom = true;
      this.wake?.();
    };
    stream.onEnd = (error) => {
      this.end = error ?? 'ok';
      this.wake?.();
    };
  }

  send(bytes: Uint8Array): void {
    this.hasRoom = this.stream.send(bytes);
  }

  async sendWhenReady(bytes: Uint8Array): Promise<void> {
    await this.until(() => this.hasRoom);
    this.send(bytes);
  }

  /** Waits for the offset at which the member wants to continue. @throws GrpcError */
  async resumeOffset(): Promise<number> {
    await this.until(() => this.answers.length > 0);
    const answer = decodeAnswer(this.answers.shift() as Uint8Array);
    if (answer.kind === 'resume') return answer.offset;
    throw new GrpcError(GrpcStatus.Internal, 'the member is done before it began');
  }

  /** Resolves when the member has the whole snapshot. @throws GrpcError */
  async done(): Promise<void> {
    this.stream.halfClose();
    await this.until(() => this.answers.length > 0);
    const answer = decodeAnswer(this.answers.shift() as Uint8Array);
    if (answer.kind !== 'done') throw new GrpcError(GrpcStatus.Internal, 'the member restarted the transfer');
  }

  giveUp(reason: string): void {
    this.end ??= new GrpcError(GrpcStatus.Canceled, reason);
    this.stream.cancel();
    this.wake?.();
  }

  /** @throws GrpcError when the stream ends, or when there is no progress for too long. */
  private async until(isMet: () => boolean): Promise<void> {
    while (!isMet()) {
      if (this.end !== undefined) {
        throw this.end === 'ok'
          ? new GrpcError(GrpcStatus.Internal, 'the member ended the transfer')
          : this.end;
      }
      await this.nextEvent();
    }
    if (this.end !== undefined && this.end !== 'ok') throw this.end;
  }

  private nextEvent(): Promise<void> {
    return new Promise((resolve) => {
      const stall: Timer = this.context.runtime.after(this.context.limits.snapshotStallMs, () =>
        this.giveUp('the transfer of the snapshot stalled'),
      );
      this.wake = () => {
        stall.cancel();
        this.wake = undefined;
        resolve();
      };
    });
  }
}
