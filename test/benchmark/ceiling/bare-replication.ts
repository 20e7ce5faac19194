import { once } from 'node:events';
import { closeSync, fdatasyncSync, openSync, writeSync } from 'node:fs';
import { type AddressInfo, connect, createServer, type Socket } from 'node:net';

// Minimal replication: plain TCP, and one sync per batch on each main thread.

const fileBytes = 4 * 2 ** 20;
const headerBytes = 8;
const noBytes = Buffer.alloc(0);

/** A file that already has its blocks, like a segment of the write-ahead log. It wraps around. */
export class BareLog {
  private readonly file: number;
  private offset = 0;

  constructor(path: string) {
    this.file = openSync(path, 'w');
    for (let filled = 0; filled < fileBytes;) filled += writeSync(this.file, Buffer.alloc(65_536));
    fdatasyncSync(this.file);
  }

  append(bytes: Uint8Array): void {
    if (this.offset + bytes.length > fileBytes) this.offset = 0;
    this.offset += writeSync(this.file, bytes, 0, bytes.length, this.offset);
    fdatasyncSync(this.file);
  }

  close(): void {
    closeSync(this.file);
  }
}

/** With bytes, a frame is a batch to replicate. Without bytes, it acknowledges the batch with that number. */
interface Frame {
  readonly batch: number;
  readonly bytes: Buffer;
}

function send(socket: Socket, { batch, bytes }: Frame): void {
  const header = Buffer.allocUnsafe(headerBytes);
  header.writeUInt32LE(bytes.length, 0);
  header.writeUInt32LE(batch, 4);
  socket.write(Buffer.concat([header, bytes]));
}

/** Passes on all frames of a read together, so that one sync can cover them. */
function receive(socket: Socket, onFrames: (frames: Frame[]) => void): void {
  let rest: Buffer = noBytes;
  // The members of a cluster are killed together.
  socket.on('error', () => undefined);
  socket.on('data', (chunk: Buffer) => {
    const frames: Frame[] = [];
    rest = rest.length === 0 ? chunk : Buffer.concat([rest, chunk]);
    while (rest.length >= headerBytes && rest.length >= headerBytes + rest.readUInt32LE(0)) {
      const end = headerBytes + rest.readUInt32LE(0);
      frames.push({ batch: rest.readUInt32LE(4), bytes: rest.subarray(headerBytes, end) });
      rest = rest.subarray(end);
    }
    onFrames(frames);
  });
}

/** Collects the proposals of one event loop turn into a numbered batch, and completes them when it is acknowledged. */
abstract class BareReplica {
  private collected: Uint8Array[] = [];
  private readonly pending: { batch: number; done: () => void }[] = [];
  private lastBatch = 0;

  /** @param bytes must not be empty, because an empty frame is an acknowledgement. */
  propose(bytes: Uint8Array, done: () => void): void {
    if (this.collected.length === 0) setImmediate(() => this.flush());
    this.collected.push(Buffer.from(bytes));
    this.pending.push({ batch: this.lastBatch + 1, done });
  }

  protected abstract submit(frame: Frame): void;

  protected acknowledged(batch: number): void {
    while (this.pending.length > 0 && this.pending[0].batch <= batch) this.pending.shift()?.done();
  }

  private flush(): void {
    const bytes = Buffer.concat(this.collected);
    this.collected = [];
    this.submit({ batch: ++this.lastBatch, bytes });
  }
}

/** Commits a batch after its own sync and, if it has followers, the first acknowledgement. */
export class BareLeader extends BareReplica {
  private readonly followers: Socket[] = [];
  private readonly listener = createServer({ noDelay: true }, (socket) => this.accept(socket));

  private constructor(private readonly log: BareLog) {
    super();
  }

  static async listen(log: BareLog): Promise<BareLeader> {
    const leader = new BareLeader(log);
    await once(leader.listener.listen(0, '127.0.0.1'), 'listening');
    return leader;
  }

  get port(): number {
    return (this.listener.address() as AddressInfo).port;
  }

  close(): void {
    this.listener.close();
    for (const follower of this.followers) follower.destroy();
  }

  protected submit(frame: Frame): void {
    for (const follower of this.followers) send(follower, frame);
    this.log.append(frame.bytes);
    if (this.followers.length === 0) this.acknowledged(frame.batch);
  }

  private accept(socket: Socket): void {
    this.followers.push(socket);
    receive(socket, (frames) => {
      for (const { batch, bytes } of frames) {
        if (bytes.length === 0) this.acknowledged(batch);
        else this.propose(bytes, () => send(socket, { batch, bytes: noBytes }));
      }
    });
    // Notifies the follower that it has joined.
    send(socket, { batch: 0, bytes: noBytes });
  }
}

/** Syncs the leader's batches, and forwards its own clients' puts. */
export class BareFollower extends BareReplica {
  private constructor(
    private readonly log: BareLog,
    private readonly leader: Socket,
  ) {
    super();
    receive(leader, (frames) => this.received(frames));
  }

  static async join(log: BareLog, port: number): Promise<BareFollower> {
    const follower = new BareFollower(log, connect({ port, host: '127.0.0.1', noDelay: true }));
    await once(follower.leader, 'data');
    return follower;
  }

  protected submit(frame: Frame): void {
    send(this.leader, frame);
  }

  private received(frames: readonly Frame[]): void {
    for (const { batch, bytes } of frames) if (bytes.length === 0) this.acknowledged(batch);
    const batches = frames.filter(({ bytes }) => bytes.length > 0);
    if (batches.length === 0) return;
    this.log.append(Buffer.concat(batches.map(({ bytes }) => bytes)));
    send(this.leader, { batch: batches[batches.length - 1].batch, bytes: noBytes });
  }
}
