import { type GrpcChannel, GrpcError, GrpcStatus, type Timer } from '@conclave/grpc';
import { openPeerChannel, type PeerDependencies } from './peer-dependencies.js';

export interface PeerConnection {
  readonly url: string;
  readonly channel: GrpcChannel;
}

interface PendingDial {
  readonly attempt: PeerConnection;
  readonly timer: Timer;
  readonly done: (result: PeerConnection | Error) => void;
}

/**
 * Opens connections to one member. A slow attempt stays open while newer ones are made, and the first to connect is
 * used. On a starved member every handshake is slow, so starting over would never succeed. After a partition only a new
 * attempt is fast, so waiting for the old one would delay the recovery.
 *
 * Invariant: `attempts` has at most `connectAttemptsMax` entries, oldest first, including that of `pending`.
 */
export class PeerDialer {
  private readonly attempts = new Set<PeerConnection>();
  private pending: PendingDial | undefined;

  constructor(private readonly context: Pick<PeerDependencies, 'runtime' | 'limits' | 'tls' | 'onDefect'>) {}

  /**
   * Calls back once, possibly at once: with the first attempt that connects, which the caller must close, or with an
   * error if the attempt at `url` fails or is slow. Only one call may be pending.
   */
  dial(url: string, done: PendingDial['done']): void {
    const { runtime, limits } = this.context;
    const connected = [...this.attempts].find(({ channel }) => channel.state === 'ready');
    if (connected !== undefined) return done(this.remove(connected));
    let attempt: PeerConnection;
    try {
      attempt = { url, channel: openPeerChannel(this.context, url) };
    } catch (error) {
      // The URL is malformed, or certificates cannot be read.
      return done(error instanceof Error ? error : new Error(String(error)));
    }
    const [oldest] = this.attempts;
    if (this.attempts.size >= limits.connectAttemptsMax) void oldest.channel.close();
    this.attempts.add(attempt);
    const timer = runtime.after(limits.connectTimeoutMs, () =>
      this.settle(
        new GrpcError(GrpcStatus.Unavailable, `no connection within ${limits.connectTimeoutMs} ms`),
      ),
    );
    this.pending = { attempt, timer, done };
    attempt.channel.onState = (state, error) => {
      if (state === 'ready' && this.pending !== undefined) this.settle(this.remove(attempt));
      else if (state === 'disconnected' || state === 'closed') this.failed(attempt, error);
    };
    // `onState` reports the failure.
    attempt.channel.connect().catch(() => undefined);
  }

  /** Closes all attempts except those at `keptUrls`. A pending call fails with its attempt. */
  cancel(keptUrls: readonly string[] = []): void {
    for (const { url, channel } of [...this.attempts]) if (!keptUrls.includes(url)) void channel.close();
  }

  private failed(attempt: PeerConnection, error: GrpcError | undefined): void {
    void this.remove(attempt).channel.close();
    if (attempt !== this.pending?.attempt) return;
    this.settle(error ?? new GrpcError(GrpcStatus.Canceled, 'the attempt to connect was canceled'));
  }

  private remove(attempt: PeerConnection): PeerConnection {
    this.attempts.delete(attempt);
    attempt.channel.onState = undefined;
    return attempt;
  }

  private settle(result: PeerConnection | Error): void {
    const { pending } = this;
    this.pending = undefined;
    pending?.timer.cancel();
    pending?.done(result);
  }
}
