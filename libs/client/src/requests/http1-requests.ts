import { overdueMs, type RequestOutcome, requestOutcomes } from '@conclave/config-model';
import { type IncomingMessage, type ServerResponse } from 'node:http';
import { type Socket } from 'node:net';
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

/** What Node publishes when a request starts and when its response has finished. */
interface Exchange {
  readonly request: IncomingMessage & RouteHolder;
  readonly response: ServerResponse;
  readonly socket: Socket;
}

interface OpenRequest extends Omit<Exchange, 'socket'> {
  readonly startedAt: number;
}

/** Follows HTTP/1 requests. Invariant: a request is counted when it leaves `connections`, so at most once. */
export class Http1Requests {
  private readonly connections = new ChurnMap<Socket, OpenRequest[]>();

  constructor(
    private readonly counter: RequestCounter,
    private readonly clock: Pick<Clock, 'monotonic'>,
  ) {}

  /** Subscribes to `http.server.request.start`. */
  readonly onStart = (message: unknown): void => {
    const { request, response, socket } = message as Exchange;
    if (isProbe(request.headers, request.url)) return;
    const open = this.connections.get(socket) ?? this.follow(socket);
    open?.push({ request, response, startedAt: this.clock.monotonic() });
  };

  /** Subscribes to `http.server.response.finish`. Responses finish in the order of their requests. */
  readonly onFinish = (message: unknown): void => {
    const { response, socket } = message as Exchange;
    const open = this.connections.get(socket);
    if (open?.[0]?.response !== response) return;
    const { request, startedAt } = open.shift()!;
    const { statusCode } = response;
    const now = this.clock.monotonic();
    const route = this.routeOf(request, statusCode >= 400);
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
    for (const each of open.splice(0)) {
      const { request, response } = each;
      // A server ends an event stream in any way that it likes.
      if (response.writableEnded || isLongLived(request.headers) || wasAbandoned(socket, response))
        this.countUnfinished(each, now);
      else this.count(request, requestOutcomes.reset, now);
    }
  }

  /** A response that has begun counts by its status, because its end depends on the client. */
  private countUnfinished({ request, response }: OpenRequest, now: number): void {
    if (response.headersSent) this.count(request, outcomeOf(response.statusCode), now);
    else if (!isLongLived(request.headers)) this.count(request, requestOutcomes.overdue, now);
  }

  private count(request: Exchange['request'], outcome: RequestOutcome, now: number): void {
    this.counter.count(this.routeOf(request, outcome !== requestOutcomes.ok), outcome, now);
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
