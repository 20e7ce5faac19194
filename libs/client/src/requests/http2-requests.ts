import { overdueMs, type RequestOutcome, requestOutcomes } from '@conclave/config-model';
import { type Http2Server, type IncomingHttpHeaders, type ServerHttp2Stream } from 'node:http2';
import { ChurnMap } from '../base/churn-map.js';
import { checkPrivateParts, missingMembers, nodeJs } from '../base/private-parts.js';
import { type Clock } from '../base/runtime.js';
import { type HealthProbes, isScrape, type Probe, probeOf } from './health-probes.js';
import { outcomeOf, type RequestCounter, type Route } from './request-counter.js';
import { isClientFault, isEventStream, isLongLived, type RouteHolder, routeOf } from './request-facts.js';

type Stream = ServerHttp2Stream & RouteHolder;

interface OpenStream {
  readonly headers: IncomingHttpHeaders;
  /** A closed stream no longer has it. */
  readonly session: Stream['session'];
  readonly startedAt: number;
  readonly probe: Probe | undefined;
  isDestroyedByServer?: boolean;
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
    private readonly probes: HealthProbes,
    private readonly clock: Pick<Clock, 'monotonic'>,
  ) {}

  /** Subscribes to `net.server.socket`. */
  readonly onConnection = (message: unknown): void => {
    const { socket } = message as { readonly socket: { readonly server?: Http2Server } };
    const { server } = socket;
    if (server === undefined)
      checkPrivateParts(nodeJs, missingMembers(socket, 'server'), 'HTTP/2 requests are not counted');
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
      const open = this.streams.get(stream)!;
      if (now - open.startedAt < overdueMs) return;
      this.streams.delete(stream);
      this.countUnfinished(stream, open, now);
    }
  }

  stop(): void {
    this.isStopped = true;
  }

  private follow(stream: Stream, headers: IncomingHttpHeaders): void {
    // gRPC responds with 200 whatever happens, so its calls would all look successful.
    const isRpc = headers['content-type']?.startsWith('application/grpc') === true;
    if (isRpc || headers[':method'] === 'CONNECT' || isScrape(headers, headers[':path'])) return;
    const { session } = stream;
    const startedAt = this.clock.monotonic();
    const open: OpenStream = {
      headers,
      session,
      startedAt,
      probe: probeOf(headers, headers[':path'] ?? '', startedAt),
    };
    this.streams.set(stream, open);
    // A stream that its client ends is aborted before it is destroyed, or after its session has closed.
    stream.prependListener(
      'aborted',
      () => (open.isDestroyedByServer = stream.destroyed && session?.closed === false),
    );
    stream.on('close', () => this.onClose(stream));
  }

  private onClose(stream: Stream): void {
    const open = this.streams.get(stream);
    if (open === undefined) return;
    this.streams.delete(stream);
    const { headers, session, startedAt, probe, isDestroyedByServer = false } = open;
    const now = this.clock.monotonic();
    const status = statusOf(stream);
    const isStream =
      isLongLived(headers) || (status !== undefined && isEventStream(stream.sentHeaders['content-type']));
    const isLost = session?.destroyed === true && isClientFault(stream.errored);
    const isReset = isDestroyedByServer || (stream.rstCode !== noError && stream.rstCode !== cancel);
    if (isReset && !isStream && !isLost) this.count(stream, open, requestOutcomes.reset, now);
    else if (status === undefined || stream.aborted || isStream || probe !== undefined)
      this.countUnfinished(stream, open, now);
    else this.counter.responded(this.routeOf(stream, headers, status >= 400), status, startedAt, now);
  }

  /** A response that has begun counts by its status, because its end depends on the client. */
  private countUnfinished(stream: Stream, open: OpenStream, now: number): void {
    const status = statusOf(stream);
    if (status !== undefined) this.count(stream, open, outcomeOf(status), now);
    else if (!isLongLived(open.headers)) this.count(stream, open, requestOutcomes.overdue, now);
  }

  private count(stream: Stream, { headers, probe }: OpenStream, outcome: RequestOutcome, now: number): void {
    const route = this.routeOf(stream, headers, outcome !== requestOutcomes.ok);
    if (probe === undefined) this.counter.count(route, outcome, now);
    else this.probes.count(probe, route, outcome, now);
  }

  private routeOf(stream: Stream, headers: IncomingHttpHeaders, hasFailed: boolean): Route | undefined {
    return routeOf(this.counter, stream, headers[':method'] ?? '', hasFailed ? headers[':path'] : undefined);
  }
}

function statusOf({ headersSent, sentHeaders }: Stream): number | undefined {
  return headersSent ? Number(sentHeaders[':status'] ?? 200) : undefined;
}
