import { overdueMs, type RequestOutcome, requestOutcomes } from '@conclave/config-model';
import { type IncomingMessage, type ServerResponse } from 'node:http';
import { type Socket } from 'node:net';
import { ChurnMap } from '../base/churn-map.js';
import { type Clock } from '../base/runtime.js';
import { type HealthProbes, isScrape, type Probe, probeOf } from './health-probes.js';
import { outcomeOf, type RequestCounter, type Route } from './request-counter.js';
import { isClientFault, isEventStream, isLongLived, type RouteHolder, routeOf } from './request-facts.js';

/** What Node publishes when a request starts and when its response has finished. */
interface Exchange {
  readonly request: IncomingMessage & RouteHolder;
  readonly response: ServerResponse;
  readonly socket: Socket;
}

interface OpenRequest extends Omit<Exchange, 'socket'> {
  readonly startedAt: number;
  readonly probe: Probe | undefined;
}

/** Follows HTTP/1 requests. Invariant: a request is counted when it leaves `connections`, so at most once. */
export class Http1Requests {
  private readonly connections = new ChurnMap<Socket, OpenRequest[]>();

  constructor(
    private readonly counter: RequestCounter,
    private readonly probes: HealthProbes,
    private readonly clock: Pick<Clock, 'monotonic'>,
  ) {}

  /** Subscribes to `http.server.request.start`. */
  readonly onStart = (message: unknown): void => {
    const { request, response, socket } = message as Exchange;
    const { headers, url = '' } = request;
    if (isScrape(headers, url)) return;
    const open = this.connections.get(socket) ?? this.follow(socket);
    const startedAt = this.clock.monotonic();
    open?.push({ request, response, startedAt, probe: probeOf(headers, url, startedAt) });
  };

  /** Subscribes to `http.server.response.finish`. Responses finish in the order of their requests. */
  readonly onFinish = (message: unknown): void => {
    const { response, socket } = message as Exchange;
    const open = this.connections.get(socket);
    if (open?.[0]?.response !== response) return;
    const { request, startedAt, probe } = open.shift()!;
    const { statusCode } = response;
    const now = this.clock.monotonic();
    const route = this.routeOf(request, statusCode >= 400);
    if (probe !== undefined) return this.probes.count(probe, route, outcomeOf(statusCode), now);
    // The duration of a stream is not a latency.
    if (
      now - startedAt > streamFromMs &&
      (isLongLived(request.headers) || isEventStream(response.getHeader('content-type')))
    )
      this.counter.count(route, outcomeOf(statusCode), now);
    else this.counter.responded(route, statusCode, startedAt, now);
  };

  /** Counts the requests that have been open for too long. */
  countOverdue(): void {
    const now = this.clock.monotonic();
    for (const socket of this.connections.keys()) {
      const open = this.connections.get(socket)!;
      while (open[0] !== undefined && now - open[0].startedAt >= overdueMs)
        this.countUnfinished(open.shift()!, now);
    }
  }

  private follow(socket: Socket): OpenRequest[] | undefined {
    if (socket.destroyed) return undefined;
    const open: OpenRequest[] = [];
    this.connections.set(socket, open);
    // The application's listeners must not exceed their limit because of this one.
    if (socket.getMaxListeners() > 0) socket.setMaxListeners(socket.getMaxListeners() + 1);
    socket.prependListener('close', () => this.onClose(socket, open));
    return open;
  }

  private onClose(socket: Socket, open: OpenRequest[]): void {
    this.connections.delete(socket);
    const now = this.clock.monotonic();
    for (const [position, each] of open.splice(0).entries()) {
      const { request, response } = each;
      const wasQueued = position > 0 && response.writableEnded;
      // A server ends an event stream in any way that it likes.
      if (wasQueued || isLongLived(request.headers) || wasAbandoned(socket, response))
        this.countUnfinished(each, now);
      else this.count(each, requestOutcomes.reset, now);
    }
  }

  /** A response that has begun counts by its status, because its end depends on the client. */
  private countUnfinished(open: OpenRequest, now: number): void {
    const { request, response } = open;
    if (response.headersSent) this.count(open, outcomeOf(response.statusCode), now);
    else if (!isLongLived(request.headers)) this.count(open, requestOutcomes.overdue, now);
  }

  private count({ request, probe }: OpenRequest, outcome: RequestOutcome, now: number): void {
    const route = this.routeOf(request, outcome !== requestOutcomes.ok);
    if (probe === undefined) this.counter.count(route, outcome, now);
    else this.probes.count(probe, route, outcome, now);
  }

  private routeOf(request: Exchange['request'], hasFailed: boolean): Route | undefined {
    const url = hasFailed ? (request.originalUrl ?? request.url) : undefined;
    return routeOf(this.counter, request, request.method ?? '', url);
  }
}

/** Faster responses are in no latency bucket, so they need no look at their headers. */
const streamFromMs = 30;

function wasAbandoned(socket: Socket, response: ServerResponse): boolean {
  // The application can destroy a response with the ECONNRESET of its own upstream.
  if (response.errored) return false;
  return socket.readableEnded || isClientFault(socket.errored);
}
