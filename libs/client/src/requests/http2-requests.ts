import { overdueMs, type RequestOutcome, requestOutcomes } from '@conclave/config-model';
import { type Http2Server, type IncomingHttpHeaders, type ServerHttp2Stream } from 'node:http2';
import { ChurnMap } from '../base/churn-map.js';
import { type Clock } from '../base/runtime.js';
import { outcomeOf, type RequestCounter, type Route } from './request-counter.js';
import {
  isClientFault,
  isEventStream,
  isLongLived,
  isProbe,
  type RouteHolder,
  routeOf,
} from './request-facts.js';

type Stream = ServerHttp2Stream & RouteHolder;

interface OpenStream {
  readonly headers: IncomingHttpHeaders;
  /** A closed stream no longer has it. */
  readonly session: Stream['session'];
  readonly startedAt: number;
}

/** The codes of RST_STREAM with which a client ends a request that it no longer needs. */
const [noError, cancel] = [0, 8];

/** Follows HTTP/2 requests. Invariant: a request is counted when it leaves `streams`, so at most once. */
export class Http2Requests {
  private readonly servers = new WeakSet<Http2Server>();
  private readonly streams = new ChurnMap<Stream, OpenStream>();
  private isStopped = false;

  constructor(
    private readonly counter: RequestCounter,
    private readonly clock: Pick<Clock, 'monotonic'>,
  ) {}

  /** Subscribes to `net.server.socket`. */
  readonly onConnection = (message: unknown): void => {
    const { server } = (message as { readonly socket: { readonly server?: Http2Server } }).socket;
    if (typeof server?.updateSettings !== 'function' || this.servers.has(server)) return;
    this.servers.add(server);
    const onStream = (stream: Stream, headers: IncomingHttpHeaders): void => {
      if (this.isStopped) server.off('stream', onStream);
      else this.follow(stream, headers);
    };
    server.prependListener('stream', onStream);
  };

  /** Counts the requests that have been open for too long. */
  countOverdue(): void {
    const now = this.clock.monotonic();
    for (const stream of this.streams.keys()) {
      const { headers, startedAt } = this.streams.get(stream)!;
      if (now - startedAt < overdueMs) return;
      this.streams.delete(stream);
      this.countUnfinished(stream, headers, now);
    }
  }

  stop(): void {
    this.isStopped = true;
  }

  private follow(stream: Stream, headers: IncomingHttpHeaders): void {
    // gRPC responds with 200 whatever happens, so its calls would all look successful.
    const isRpc = headers['content-type']?.startsWith('application/grpc') === true;
    if (isRpc || headers[':method'] === 'CONNECT' || isProbe(headers, headers[':path'])) return;
    this.streams.set(stream, { headers, session: stream.session, startedAt: this.clock.monotonic() });
    stream.on('close', () => this.onClose(stream));
  }

  private onClose(stream: Stream): void {
    const open = this.streams.get(stream);
    if (open === undefined) return;
    this.streams.delete(stream);
    const { headers, session, startedAt } = open;
    const now = this.clock.monotonic();
    const status = statusOf(stream);
    const isStream =
      isLongLived(headers) || (status !== undefined && isEventStream(stream.sentHeaders['content-type']));
    const isLost = session?.destroyed === true && isClientFault(stream.errored);
    if (stream.rstCode !== noError && stream.rstCode !== cancel && !isStream && !isLost)
      this.count(stream, headers, requestOutcomes.reset, now);
    else if (status === undefined || stream.aborted || isStream) this.countUnfinished(stream, headers, now);
    else this.counter.responded(this.routeOf(stream, headers, status >= 400), status, startedAt, now);
  }

  /** A response that has begun counts by its status, because its end depends on the client. */
  private countUnfinished(stream: Stream, headers: IncomingHttpHeaders, now: number): void {
    const status = statusOf(stream);
    if (status !== undefined) this.count(stream, headers, outcomeOf(status), now);
    else if (!isLongLived(headers)) this.count(stream, headers, requestOutcomes.overdue, now);
  }

  private count(stream: Stream, headers: IncomingHttpHeaders, outcome: RequestOutcome, now: number): void {
    this.counter.count(this.routeOf(stream, headers, outcome !== requestOutcomes.ok), outcome, now);
  }

  private routeOf(stream: Stream, headers: IncomingHttpHeaders, hasFailed: boolean): Route | undefined {
    return routeOf(this.counter, stream, headers[':method'] ?? '', hasFailed ? headers[':path'] : undefined);
  }
}

function statusOf({ headersSent, sentHeaders }: Stream): number | undefined {
  return headersSent ? Number(sentHeaders[':status'] ?? 200) : undefined;
}
