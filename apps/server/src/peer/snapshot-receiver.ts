import { GrpcStatus, type StreamCall, type StreamHandler, type Timer } from '@conclave/grpc';
import { type Disk, DiskError } from '../engine/platform/disk.js';
import { type MemberId } from '../engine/raft/message.js';
import { type ReceivedSnapshot } from '../engine/replica/peer-transport.js';
import { MalformedMessageError } from './byte-fields.js';
import { type Introduction } from './introduction.js';
import { idText, type PeerDependencies } from './peer-dependencies.js';
import {
  DamagedChunkError,
  decodePart,
  encodeAnswer,
  type SnapshotHeader,
  type SnapshotPart,
} from './snapshot-codec.js';
import { SnapshotSpool, WrongDigestError } from './snapshot-spool.js';

/** Thrown when the other side sends parts in the wrong order. */
class TransferOrderError extends Error {
  override readonly name = 'TransferOrderError';
}

/** Thrown when this member does not accept a transfer. */
class TransferRefusal extends Error {
  override readonly name = 'TransferRefusal';
}

/** A snapshot that this member is receiving. */
interface Reception {
  readonly from: MemberId;
  readonly spool: SnapshotSpool;
  readonly beganAt: number;
  /** The stream that brings the snapshot. Undefined while the connection is broken. */
  call: StreamCall | undefined;
  /** Set while the connection is broken. When it fires, the transfer is given up. */
  abandonTimer: Timer | undefined;
}

/**
 * Receives snapshots, one at a time, into a spool directory.
 *
 * Invariants: all code that touches `reception` runs in `turn`, one piece after another. A stream is paused
 * while one of its parts is processed, so at most one part is in memory.
 */
export class SnapshotReceiver {
  onSnapshot: ((state: ReceivedSnapshot) => void) | undefined;
  private reception: Reception | undefined;
  private lastDone: { readonly transfer: bigint; readonly from: MemberId } | undefined;
  private turn: Promise<void> = Promise.resolve();
  private isClosed = false;

  constructor(
    private readonly context: PeerDependencies,
    private readonly disk: Disk,
    private readonly directory: string,
  ) {}

  open(call: StreamCall, { from }: Introduction): StreamHandler {
    return {
      message: (bytes) => {
        call.pause();
        const part = this.decode(call, from, bytes);
        if (part === undefined) return;
        this.inTurn(async () => {
          await this.take(call, from, part);
          call.resume();
        }, call);
      },
      halfClose: () => undefined,
      cancel: () => this.inTurn(() => Promise.resolve(this.broken(call)), undefined),
    };
  }

  /** Gives up the present transfer and releases its files. */
  async close(): Promise<void> {
    this.isClosed = true;
    const call = this.reception?.call;
    call?.fail(GrpcStatus.Unavailable, 'this member is stopping');
    this.inTurn(() => this.discard(), undefined);
    await this.turn;
  }

  /** Copies the bytes of a chunk, because they are processed after this call. */
  private decode(call: StreamCall, from: MemberId, bytes: Uint8Array): SnapshotPart | undefined {
    this.context.metrics.of(from).receivedBytes.add(bytes.length);
    try {
      // `slice` would not copy a Buffer.
      return decodePart(new Uint8Array(bytes));
    } catch (error) {
      this.context.metrics.of(from).receiveFailures.add(1);
      if (error instanceof DamagedChunkError) call.fail(GrpcStatus.DataLoss, error.message);
      else if (error instanceof MalformedMessageError) call.fail(GrpcStatus.InvalidArgument, error.message);
      else throw error;
      this.inTurn(() => Promise.resolve(this.broken(call)), undefined);
      return undefined;
    }
  }

  private inTurn(work: () => Promise<void>, call: StreamCall | undefined): void {
    this.turn = this.turn.then(work).catch((error: unknown) => this.failed(error, call));
  }

  private async failed(error: unknown, call: StreamCall | undefined): Promise<void> {
    const { logger, onDefect } = this.context;
    const code = statusOf(error);
    if (code === undefined) return onDefect(error, 'the reception of a snapshot');
    const message = (error as Error).message;
    logger.warn('a snapshot from another member was rejected', { error: message });
    call?.fail(code, message);
    if (call !== undefined && this.reception?.call === call) await this.discardQuietly();
  }

  private async take(call: StreamCall, from: MemberId, part: SnapshotPart): Promise<void> {
    if (this.isClosed || call.isDone) return;
    if (part.kind === 'header') return this.begin(call, from, part);
    const reception = this.reception;
    if (reception?.call !== call) throw new TransferOrderError('the snapshot was not announced');
    if (part.kind === 'end') return this.finish(reception, part.digest);
    const { spool } = reception;
    if (part.offset !== spool.received || part.offset + part.data.length > spool.header.size) {
      throw new TransferOrderError(`bytes at offset ${part.offset} do not follow ${spool.received}`);
    }
    await spool.append(part.data);
  }

  private async begin(call: StreamCall, from: MemberId, header: SnapshotHeader): Promise<void> {
    const current = this.reception;
    if (current?.from === from && current.spool.header.transfer === header.transfer) {
      current.call?.fail(GrpcStatus.Aborted, 'the transfer continues in a newer stream');
      current.abandonTimer?.cancel();
      current.abandonTimer = undefined;
      current.call = call;
    } else if (this.lastDone?.from === from && this.lastDone.transfer === header.transfer) {
      call.send(encodeAnswer({ kind: 'resume', offset: header.size }));
      call.send(encodeAnswer({ kind: 'done' }));
      return call.end();
    } else {
      await this.replace(current, call, from, header);
    }
    const offset = this.reception?.spool.received ?? 0;
    call.send(encodeAnswer({ kind: 'resume', offset }));
  }

  private async replace(
    current: Reception | undefined,
    call: StreamCall,
    from: MemberId,
    header: SnapshotHeader,
  ): Promise<void> {
    if (
      current !== undefined &&
      current.from !== from &&
      current.spool.header.senderTerm >= header.senderTerm
    ) {
      throw new TransferRefusal(`member ${idText(current.from)} is sending a snapshot already`);
    }
    if (current !== undefined) {
      current.call?.fail(GrpcStatus.Aborted, 'another snapshot comes instead');
      await this.discard();
    }
    const beganAt = this.context.runtime.now();
    const spool = await SnapshotSpool.create(this.disk, this.directory, header);
    this.reception = { from, spool, beganAt, call, abandonTimer: undefined };
    this.context.logger.info('receiving a snapshot', {
      'remote-peer-id': idText(from),
      index: header.index,
      bytes: header.size,
    });
  }

  private async finish(reception: Reception, digest: Uint8Array): Promise<void> {
    const { spool, from, call } = reception;
    const { header } = spool;
    if (spool.received !== header.size) throw new TransferOrderError('the snapshot ended too early');
    const { runtime, metrics } = this.context;
    const arrivedAt = runtime.now();
    const path = await spool.finish(digest);
    metrics.snapshotSync.observe((runtime.now() - arrivedAt) / 1_000);
    metrics.snapshotSave.observe((runtime.now() - reception.beganAt) / 1_000);
    this.reception = undefined;
    this.lastDone = { transfer: header.transfer, from };
    const { index, term, confState, senderTerm } = header;
    this.context.logger.info('received a snapshot', {
      'remote-peer-id': idText(from),
      index,
      bytes: header.size,
    });
    metrics.snapshotsReceived.add(1);
    if (!this.isClosed) this.onSnapshot?.({ from, senderTerm, index, term, confState, path });
    call?.send(encodeAnswer({ kind: 'done' }));
    call?.end();
  }

  /** The connection broke. The sender has some time to continue. */
  private broken(call: StreamCall): void {
    const reception = this.reception;
    if (reception?.call !== call) return;
    const { runtime, limits, logger } = this.context;
    reception.call = undefined;
    reception.abandonTimer = runtime.after(limits.snapshotStallMs, () => {
      if (this.reception !== reception || reception.call !== undefined) return;
      logger.warn('discarding an abandoned snapshot transfer', { 'remote-peer-id': idText(reception.from) });
      this.inTurn(() => this.discard(), undefined);
    });
  }

  private async discard(): Promise<void> {
    const reception = this.reception;
    if (reception === undefined) return;
    this.reception = undefined;
    reception.abandonTimer?.cancel();
    await reception.spool.discard();
  }

  private async discardQuietly(): Promise<void> {
    try {
      await this.discard();
    } catch (error) {
      // The next start removes the file.
      this.context.logger.warn('a spool file could not be removed', { error: String(error) });
    }
  }
}

/** The status that the sender gets for an error. Undefined for a bug of this program. */
function statusOf(error: unknown): GrpcStatus | undefined {
  if (error instanceof DiskError) return error.isNoSpace ? GrpcStatus.ResourceExhausted : GrpcStatus.Internal;
  if (error instanceof TransferRefusal) return GrpcStatus.FailedPrecondition;
  if (error instanceof TransferOrderError) return GrpcStatus.Aborted;
  if (error instanceof WrongDigestError) return GrpcStatus.DataLoss;
  return undefined;
}
