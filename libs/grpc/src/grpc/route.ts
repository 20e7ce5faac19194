import { type HeaderBlock } from '../http2/header-block.js';
import { type HeaderSource } from '../http2/stream.js';
import { GrpcStatus } from '../status.js';
import { acceptedEncodings, acceptsGzip, parseEncoding } from './compression.js';
import { classifyContentType } from './content-type.js';
import { type HeaderCount, HeaderCounts } from './header-counts.js';
import { MethodStats } from './server-stats.js';
import { type ServerMethod, type StreamServerMethod, type UnaryServerMethod } from './service.js';
import { statusFields } from './status-fields.js';
import { parseTimeout } from './timeout.js';

/** What all gRPC calls with the same header block have in common. */
interface CallRoute {
  /**
   * Identifies the router and the state of its table that made this decision. A different owner means that
   * the decision is invalid.
   */
  readonly owner: object;
  readonly stats: MethodStats;
  readonly headerCount: HeaderCount;
  readonly maxReceiveBytes: number;
  readonly timeoutMs: number | undefined;
  /** True when the client compresses its messages and accepts compressed ones. */
  readonly isGzip: boolean;
}

export interface UnaryRoute extends CallRoute {
  readonly kind: 'unary';
  readonly method: UnaryServerMethod;
}

export interface StreamRoute extends CallRoute {
  readonly kind: 'stream';
  readonly method: StreamServerMethod;
}

/** The request is answered with these headers alone. */
export interface RejectRoute {
  readonly kind: 'reject';
  readonly owner: object;
  readonly answer: HeaderSource;
  /** Undefined when the request is not gRPC. */
  readonly stats: MethodStats | undefined;
  readonly code: GrpcStatus;
}

/** The request is not gRPC. */
export interface HttpRoute {
  readonly kind: 'http';
  readonly owner: object;
}

/** What to do with a request. The decision depends only on the header block, so it is stored there. */
export type Route = UnaryRoute | StreamRoute | RejectRoute | HttpRoute;

interface RegisteredMethod {
  readonly method: ServerMethod;
  readonly stats: MethodStats;
  readonly maxReceiveBytes: number;
}

const pathFormat = /^\/[^/]+\/[^/]+$/;

/** Decides what to do with a request, by its header block. */
export class Router {
  readonly stats = new Map<string, MethodStats>();
  readonly unknownMethods = new MethodStats('', 'unary');
  readonly headerCounts: HeaderCounts;
  private readonly methods = new Map<string, RegisteredMethod>();
  private owner: object = {};

  /** @param countedHeader Calls are counted by the value of this header. */
  constructor(
    private readonly takesHttp: boolean,
    countedHeader?: string,
  ) {
    this.headerCounts = new HeaderCounts(countedHeader);
  }

  /**
   * @throws TypeError when the path does not have the form `/package.Service/Method`.
   * @throws RangeError when the path is already registered.
   */
  register(path: string, method: ServerMethod, maxReceiveBytes: number): void {
    if (!pathFormat.test(path))
      throw new TypeError(`${path} is not a method path: use /package.Service/Method`);
    if (this.methods.has(path)) throw new RangeError(`a method is registered at ${path} already`);
    const stats = new MethodStats(path, method.kind);
    this.stats.set(path, stats);
    this.methods.set(path, { method, stats, maxReceiveBytes });
    // Makes earlier decisions invalid, because they do not know this method.
    this.owner = {};
  }

  routeOf(block: HeaderBlock): Route {
    const known = block.annotation as Route | undefined;
    if (known !== undefined && known.owner === this.owner) return known;
    const route = this.decide(block);
    block.annotation = route;
    return route;
  }

  private decide(block: HeaderBlock): Route {
    const owner = this.owner;
    const contentKind = classifyContentType(block.get('content-type'));
    if (contentKind === 'other' && this.takesHttp) return { kind: 'http', owner };
    if (contentKind !== 'grpc')
      return this.reject(415, GrpcStatus.Internal, 'invalid gRPC request content-type');
    if (block.get(':method') !== 'POST')
      return this.reject(405, GrpcStatus.Internal, 'gRPC requests use POST');
    const path = block.get(':path') ?? '';
    const registered = this.methods.get(path);
    if (registered === undefined) return this.rejectUnknown(path);
    return this.call(block, registered);
  }

  private call(block: HeaderBlock, registered: RegisteredMethod): Route {
    const { method, stats, maxReceiveBytes } = registered;
    const timeout = block.get('grpc-timeout');
    const timeoutMs = timeout === undefined ? undefined : parseTimeout(timeout);
    if (timeout !== undefined && timeoutMs === undefined) {
      return this.reject(200, GrpcStatus.Internal, `malformed grpc-timeout: ${timeout}`, stats);
    }
    const encodingName = block.get('grpc-encoding');
    const encoding = parseEncoding(encodingName);
    if (encoding === undefined) {
      const message = `grpc: Decompressor is not installed for grpc-encoding "${encodingName}"`;
      return this.reject(200, GrpcStatus.Unimplemented, message, stats, [
        'grpc-accept-encoding',
        acceptedEncodings,
      ]);
    }
    const isGzip = encoding === 'gzip' && acceptsGzip(block.get('grpc-accept-encoding') ?? 'gzip');
    const headerCount = this.headerCounts.of(method.kind, block);
    const route = { owner: this.owner, stats, headerCount, maxReceiveBytes, timeoutMs, isGzip };
    return method.kind === 'unary'
      ? { kind: 'unary', method, ...route }
      : { kind: 'stream', method, ...route };
  }

  /** Rejects a call of an unknown method, with the messages of grpc-go. */
  private rejectUnknown(path: string): RejectRoute {
    const slash = path.lastIndexOf('/');
    const service = path.slice(1, Math.max(slash, 1));
    const isServiceKnown = [...this.methods.keys()].some((known) => known.startsWith(`/${service}/`));
    const message =
      slash <= 0
        ? `malformed method name: "${path}"`
        : isServiceKnown
          ? `unknown method ${path.slice(slash + 1)} for service ${service}`
          : `unknown service ${service}`;
    return this.reject(200, GrpcStatus.Unimplemented, message, this.unknownMethods);
  }

  private reject(
    httpStatus: number,
    code: GrpcStatus,
    message: string,
    stats?: MethodStats,
    extra: readonly string[] = [],
  ): RejectRoute {
    const answer = [
      ':status',
      String(httpStatus),
      'content-type',
      'application/grpc',
      ...statusFields(code, message),
      ...extra,
    ];
    return { kind: 'reject', owner: this.owner, answer, stats, code };
  }
}
