import { createHash } from 'node:crypto';
import { GrpcStatus, ProtocolError, WireWriter } from '@conclave/protocol';
import { flushUnlessFull } from '../../backend/flush-unless-full.js';
import { joinPath, type DiskFile } from '../../platform/disk.js';
import { doublingBuckets, type Histogram } from '../../platform/meter.js';
import { isLackOfSpace } from '../../replica/storage-failure.js';
import { asProtocolError } from '../decode.js';
import { type RequestStream, type ResponseStream, type StreamMethod } from '../method.js';
import { type MemberComponents } from '../member-components.js';
import { storageVersion } from '../version.js';

/** The size of the blobs, the same as in etcd. */
const blobBytes = 32 * 1024;
/** The number of bytes that are read from the copy at once; a multiple of the size of a blob. */
const partBytes = 8 * blobBytes;
/** etcdctl accepts a file as complete when its size is a multiple of this plus the length of a SHA-256. */
const sectorBytes = 512;
/** The largest number of copies at a time. Each takes as much disk space as the store. */
const streamsMax = 4;

/** The same buckets as in etcd. */
const durationBuckets = doublingBuckets(0.01, 17);

/**
 * Maintenance.Snapshot: the state of this member at one applied entry. It includes everything that was
 * applied at the time of the request. The joined blobs are a snapshot file (see snapshot/snapshot-seal.ts),
 * zero bytes up to a multiple of 512, and then, in a message of its own, the SHA-256 of everything before. As
 * in etcd, `remaining_bytes` does not include this hash.
 *
 * The copy is written beside the store and removed after it was sent. Other requests are served meanwhile.
 */
export function snapshotMethod(parts: MemberComponents): StreamMethod {
  const help = 'The latency distribution of backend snapshots.';
  const durations = parts.meter.histogram(
    'etcd_disk_backend_snapshot_duration_seconds',
    help,
    durationBuckets,
  );
  const slots = new CopySlots();
  return {
    kind: 'stream',
    open: (_context, responses) => new SnapshotStream(parts, responses, slots, durations),
  };
}

const diskFull = ProtocolError.unnamed(
  GrpcStatus.ResourceExhausted,
  'conclave: the data disk has no space for a temporary copy of the store; free some space, or take the snapshot from another member',
);

/** Gives each copy its own name, and limits their number. */
class CopySlots {
  private used = 0;
  private lastNumber = 0;

  /** @throws ProtocolError RequestTooManyRequests */
  take(): string {
    if (this.used === streamsMax) throw ProtocolError.of('RequestTooManyRequests');
    this.used++;
    return `snapshot-${++this.lastNumber}`;
  }

  release(): void {
    this.used--;
  }
}

class SnapshotStream implements RequestStream {
  private hasBegun = false;
  private isCancelled = false;
  /** Resolves the wait of the sender when its stream accepts data again. */
  private goOn: (() => void) | undefined;

  constructor(
    private readonly parts: MemberComponents,
    private readonly responses: ResponseStream,
    private readonly slots: CopySlots,
    private readonly durations: Histogram,
  ) {
    responses.onDrain = () => this.resume();
  }

  message(): void {
    if (this.hasBegun) return;
    this.hasBegun = true;
    void this.run();
  }

  halfClose(): void {}

  cancel(): void {
    this.isCancelled = true;
    this.resume();
  }

  private async run(): Promise<void> {
    try {
      const name = this.slots.take();
      try {
        await this.copyAndSend(name);
      } finally {
        this.slots.release();
      }
      if (!this.isCancelled) this.responses.end();
    } catch (error) {
      if (!this.isCancelled) this.responses.end(isLackOfSpace(error) ? diskFull : asProtocolError(error));
    }
  }

  private async copyAndSend(name: string): Promise<void> {
    const { backend, disk, clock, spoolDirectory } = this.parts;
    const began = clock.now();
    const path = joinPath(spoolDirectory, name);
    await disk.makeDirectory(spoolDirectory);
    await this.parts.damage.compare();
    await flushUnlessFull(backend, clock, () => this.isCancelled);
    if (this.isCancelled) return;
    const { bytes, damage } = await this.parts.damage.copyTo(path);
    try {
      const file = await disk.open(path, 'read');
      try {
        await this.send(file, bytes);
      } finally {
        await file.close();
      }
    } finally {
      // If this fails, the next start removes the file.
      await disk.remove(path);
    }
    this.durations.observe((clock.now() - began) / 1_000);
    // It may be the last copy of the data, so the client gets all of it before the error.
    if (damage !== undefined) throw ProtocolError.unnamed(GrpcStatus.DataLoss, `conclave: ${damage}`);
  }

  private async send(file: DiskFile, fileBytes: number): Promise<void> {
    const digest = createHash('sha256');
    const totalBytes = Math.ceil(fileBytes / sectorBytes) * sectorBytes;
    for (let at = 0; at < totalBytes && !this.isCancelled;) {
      const part = await readPadded(file, at, Math.min(partBytes, totalBytes - at), fileBytes);
      digest.update(part);
      for (let from = 0; from < part.length && !this.isCancelled; from += blobBytes) {
        const blob = part.subarray(from, from + blobBytes);
        await this.sendBlob(blob, totalBytes - at - from - blob.length);
      }
      at += part.length;
    }
    if (!this.isCancelled) await this.sendBlob(digest.digest(), 0);
  }

  private async sendBlob(blob: Uint8Array, remainingBytes: number): Promise<void> {
    const message = new WireWriter(blob.length + 64)
      .uint(2, remainingBytes)
      .bytes(3, blob)
      .string(4, storageVersion)
      .take();
    if (this.responses.send(message) || this.isCancelled) return;
    await new Promise<void>((resolve) => (this.goOn = resolve));
  }

  private resume(): void {
    const { goOn } = this;
    this.goOn = undefined;
    goOn?.();
  }
}

/**
 * Reads a part of a file that is followed by any number of zero bytes. @throws DiskError; RangeError when the
 * file is shorter than `fileBytes`
 */
async function readPadded(
  file: DiskFile,
  at: number,
  length: number,
  fileBytes: number,
): Promise<Uint8Array> {
  const wanted = Math.max(0, Math.min(length, fileBytes - at));
  const bytes = wanted === 0 ? new Uint8Array(0) : await file.read(at, wanted);
  if (bytes.length !== wanted) throw new RangeError(`${file.path} ends at ${at + bytes.length}`);
  if (wanted === length) return bytes;
  const padded = new Uint8Array(length);
  padded.set(bytes);
  return padded;
}
