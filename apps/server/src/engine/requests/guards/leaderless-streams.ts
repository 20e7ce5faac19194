import { ProtocolError } from '@conclave/protocol';
import { type RequestCaller, type RequestStream, type ResponseStream, type StreamMethod } from '../method.js';

/** A stream whose caller wants to know when there is no leader. */
interface Guarded {
  readonly cut: () => void;
}

/**
 * Streams whose callers require a leader (metadata `hasleader`). When no leader was known for three election
 * timeouts, the streams are ended, as in etcd. Their callers then go to a member that has a leader.
 */
export class LeaderlessStreams {
  private readonly open = new Set<Guarded>();
  private leaderlessSince: number | undefined;

  constructor(private readonly patienceMs: number) {}

  /** Opens a stream that is ended when there is no leader for too long. */
  guard(method: StreamMethod, context: RequestCaller, responses: ResponseStream): RequestStream {
    const release = (): void => void this.open.delete(guarded);
    const guarded: Guarded = {
      cut: () => {
        requests.cancel();
        responses.end(ProtocolError.of('NoLeader'));
      },
    };
    const requests = method.open(context, releasing(responses, release));
    this.open.add(guarded);
    return {
      message: (request) => requests.message(request),
      halfClose: () => requests.halfClose(),
      cancel: () => {
        release();
        requests.cancel();
      },
    };
  }

  /** Guards a unary call that waits. Returns the function that stops guarding it. */
  whenLost(cut: () => void): () => void {
    const guarded: Guarded = { cut };
    this.open.add(guarded);
    return () => void this.open.delete(guarded);
  }

  tick(leader: bigint, nowMs: number): void {
    if (leader !== 0n) {
      this.leaderlessSince = undefined;
      return;
    }
    this.leaderlessSince ??= nowMs;
    if (this.open.size === 0 || nowMs - this.leaderlessSince < this.patienceMs) return;
    const all = [...this.open];
    this.open.clear();
    for (const { cut } of all) cut();
  }
}

/** Wraps a stream, so that `release` is called when it ends. */
function releasing(responses: ResponseStream, release: () => void): ResponseStream {
  const { sendFramed } = responses;
  return {
    send: (message) => responses.send(message),
    ...(sendFramed !== undefined && { sendFramed }),
    end: (error) => {
      release();
      responses.end(error);
    },
    get onDrain() {
      return responses.onDrain;
    },
    set onDrain(callback) {
      responses.onDrain = callback;
    },
  };
}
