import { type Clock } from '../base/runtime.js';
import { ownersIn, socketName } from './claim-files.js';
import { type Close, type Folder } from './folder.js';

/** The connections of a killed process can close just before its listener, so the first retries are quick. */
const firstRetryMs = 2;
const longestRetryMs = 1_000;

export interface PeersOptions {
  readonly folder: Folder;
  readonly clock: Clock;
  /** The name of this client, which is not its own peer. */
  readonly self: string;
  /** Called once for each peer that has provably ended. Never rejects. */
  readonly onEnded: (owner: string) => Promise<void>;
}

/**
 * Stays connected to the other sockets in the folder, and decides when the process of one has ended.
 *
 * Invariant: only `ECONNREFUSED` from an existing socket file counts. A closed connection is only a reason to connect
 * again, and a frozen process still has its listener.
 */
export class Peers {
  /** For each known socket, ends its connection or its wait for the next attempt. */
  private readonly known = new Map<string, Close>();
  private isClosed = false;

  constructor(private readonly options: PeersOptions) {}

  /**
   * Connects to the sockets that are new. Resolves when each has had one attempt, and `onEnded` has finished for
   * those that refused it.
   *
   * @throws the folder's error (rejects).
   */
  async scan(): Promise<void> {
    if (this.isClosed) return;
    const { folder, self } = this.options;
    const owners = ownersIn(folder.entries()).filter((owner) => owner !== self && !this.known.has(owner));
    await Promise.all(
      owners.map((owner) => new Promise<void>((tried) => this.connect(owner, firstRetryMs, tried))),
    );
  }

  /** Call it after the files of an ended peer were removed. */
  forget(owner: string): void {
    this.known.delete(owner);
  }

  close(): void {
    this.isClosed = true;
    for (const close of this.known.values()) close();
    this.known.clear();
  }

  private connect(owner: string, retryMs: number, tried?: () => void): void {
    const { folder, clock, onEnded } = this.options;
    const startedAt = clock.monotonic();
    const ended = (code: string | undefined): void => {
      if (code === 'ECONNREFUSED') return void onEnded(owner).then(tried);
      tried?.();
      if (code === 'ENOENT') return this.forget(owner);
      const delayMs = clock.monotonic() - startedAt > longestRetryMs ? firstRetryMs : retryMs;
      const timer = clock.setTimer(delayMs, () => this.connect(owner, Math.min(2 * delayMs, longestRetryMs)));
      this.known.set(owner, () => timer.cancel());
    };
    this.known.set(owner, folder.connect(socketName(owner), { connected: () => tried?.(), ended }));
  }
}
