import { type Runtime, type Timer } from '../runtime.js';

/** When to ping a silent peer, as in gRPC's keepalive. */
export interface KeepaliveOptions {
  /** The peer is pinged after this much silence. Infinity turns keepalive off. */
  readonly intervalMs: number;
  /** The connection counts as dead after this much further silence. */
  readonly timeoutMs: number;
  /** True to ping even while no call is open. Servers may disconnect clients that do so. */
  readonly withoutStreams: boolean;
  /** True to extend a timeout that fires late. After a stall, timers fire before the response is read. */
  readonly toleratesStalls?: boolean;
}

/** Each extension is as long as the response is overdue, up to this, and allows one more turn of the event loop. */
const extensionMaxMs = 250;
const extensionsPerPing = 3;
/** The most time that `toleratesStalls` adds to a timeout. */
export const stallToleranceMs = extensionsPerPing * extensionMaxMs;

/** Pings that detect silence earlier than the keepalive, and only report it. */
export interface ProbeOptions {
  /** Raised to twice the minimum that the peer advertises. A peer that advertises none is not probed. */
  readonly intervalMs: number;
  readonly timeoutMs: number;
  /** Called once per silence. */
  readonly onOverdue: () => void;
}

/** The connection that is pinged. */
export interface KeepaliveTarget {
  readonly openStreams: number;
  sendPing(): void;
  /** Nothing arrived within the timeout after a ping. */
  peerIsSilent(): void;
}

/**
 * Pings a silent connection. Every byte of the peer proves that it is alive, not only the answer to a ping.
 * There is one timer per connection, which is set again only when it fires. So received data costs only a
 * call of {@link noteReceived}.
 */
export class Keepalive {
  private lastReceivedAt: number;
  private pingSentAt: number | undefined;
  private extensionsLeft = 0;
  private isDormant = false;
  private isSilent = false;
  private timer: Timer | undefined;

  constructor(
    private readonly runtime: Runtime,
    private readonly options: KeepaliveOptions,
    private readonly target: KeepaliveTarget,
  ) {
    this.lastReceivedAt = runtime.now();
    if (options.intervalMs !== Infinity) this.arm(options.intervalMs);
  }

  noteReceived(): void {
    this.lastReceivedAt = this.runtime.now();
    if (!this.isSilent) return;
    this.isSilent = false;
    this.check();
  }

  /** A stream was opened. If the connection had no streams and was silent, it is pinged at once. */
  noteStreamOpened(): void {
    if (!this.isDormant) return;
    this.isDormant = false;
    this.timer?.cancel();
    this.check();
  }

  stop(): void {
    this.timer?.cancel();
    this.timer = undefined;
    this.isDormant = false;
    this.isSilent = false;
  }

  private arm(delayMs: number): void {
    this.timer = this.runtime.after(delayMs, () => this.check());
  }

  private check(): void {
    this.timer = undefined;
    const now = this.runtime.now();
    if (this.pingSentAt !== undefined && this.lastReceivedAt < this.pingSentAt) {
      const left = this.pingSentAt + this.options.timeoutMs - now;
      if (left > 0) return this.arm(left);
      if (left < 0 && this.extensionsLeft > 0) {
        this.extensionsLeft -= 1;
        return this.arm(Math.min(-left, extensionMaxMs));
      }
      this.isSilent = true;
      this.target.peerIsSilent();
      return;
    }
    this.pingSentAt = undefined;
    const left = this.lastReceivedAt + this.options.intervalMs - now;
    if (left > 0) {
      this.arm(left);
    } else if (!this.options.withoutStreams && this.target.openStreams === 0) {
      this.isDormant = true;
    } else {
      this.pingSentAt = now;
      this.extensionsLeft = this.options.toleratesStalls === true ? extensionsPerPing : 0;
      this.target.sendPing();
      this.arm(this.options.timeoutMs);
    }
  }
}
