import { Buffer } from 'node:buffer';
import { GrpcStatus, type ProtocolError, keepQuorumMetadata, learnerFirstMetadata } from '@conclave/protocol';
import {
  type GrpcServer,
  type ServerCall,
  type StreamCall,
  type StreamHandler,
  type StreamServerMethod,
  type UnaryCall,
  type UnaryServerMethod,
} from '@conclave/grpc';
import {
  type ClientConnection,
  type MethodTable,
  type RequestCaller,
  type RequestStream,
  type ResponseStream,
  type SendFramed,
  type StreamMethod,
  tokenIn,
  type UnaryMethod,
} from '../engine/requests/method.js';

/**
 * Serves every method of the table on a gRPC server. Messages pass through encoded.
 *
 * @param isOwn True when all connections of the server come from the member's own processes. Their requests need
 * no login.
 */
export function bindMethods(server: GrpcServer, methods: MethodTable, isOwn = false): void {
  for (const [path, method] of methods) {
    server.register(path, method.kind === 'unary' ? unaryMethod(method, isOwn) : streamMethod(method, isOwn));
  }
}

/** Metadata of requests that a member's own process makes for somebody else. */
const clientAddress = 'conclave-client-address';
const consoleUser = 'conclave-console-user';

/** The caller of a method, for the engine. Metadata is only read when it is needed. */
class GrpcContext {
  caller: RequestCaller['caller'] = undefined;
  wasPassedOn = false;

  constructor(
    private readonly call: ServerCall,
    readonly isOwn: boolean,
  ) {}

  /** The certificate counts only on a direct connection whose client certificate was verified. */
  get certificateName(): string | undefined {
    const { tls } = this.call;
    const name = tls?.authorized === true ? tls.certificate?.commonName : undefined;
    return name === '' ? undefined : name;
  }

  get consoleUser(): string | undefined {
    const encoded = this.isOwn ? this.call.metadata.get(consoleUser) : undefined;
    return encoded === undefined ? undefined : Buffer.from(encoded, 'base64').toString('utf8');
  }

  /** The config center names the address of its own client. */
  get address(): string {
    const ofClient = this.isOwn ? this.call.metadata.get(clientAddress) : undefined;
    return ofClient ?? this.call.remote.address;
  }

  get program(): string | undefined {
    return this.call.metadata.get('user-agent');
  }

  get connection(): ClientConnection {
    return this.call.connection;
  }

  get token(): string | undefined {
    return tokenIn(this.call.metadata.get('token') ?? this.call.metadata.get('authorization'));
  }

  get requireLeader(): boolean {
    return this.call.metadata.get('hasleader') === 'true';
  }

  get keepsQuorum(): boolean {
    return this.call.metadata.get(keepQuorumMetadata) === 'true';
  }

  get allowsLearnerFirst(): boolean {
    return this.call.metadata.get(learnerFirstMetadata) === 'true';
  }
}

/** The engine's `onCancel` is set directly on the call, so that most calls need no function of their own. */
class UnaryContext extends GrpcContext implements RequestCaller {
  constructor(
    private readonly unaryCall: UnaryCall,
    isOwn: boolean,
  ) {
    super(unaryCall, isOwn);
  }

  get onCancel(): (() => void) | undefined {
    return this.unaryCall.onCancel;
  }

  set onCancel(callback: (() => void) | undefined) {
    this.unaryCall.onCancel = callback;
  }
}

/** For streaming calls, the end of the caller is reported to its RequestStream. */
class StreamContext extends GrpcContext implements RequestCaller {
  onCancel: (() => void) | undefined = undefined;
}

function unaryMethod(method: UnaryMethod, isOwn: boolean): UnaryServerMethod {
  const readsAtOnce = method.readsAtOnce === true;
  return {
    kind: 'unary',
    handle(received, call) {
      const request = readsAtOnce ? received : Buffer.from(received);
      method.call(request, new UnaryContext(call, isOwn), (error, response) => {
        if (error !== undefined) call.fail(error.code, error.message);
        else if (response !== undefined) call.respond(response);
        else call.fail(GrpcStatus.Internal, 'the method gave neither an answer nor an error');
      });
    },
  };
}

function streamMethod(method: StreamMethod, isOwn: boolean): StreamServerMethod {
  return { kind: 'stream', open: (call) => new OpenStream(method, call, isOwn) };
}

class OpenStream implements StreamHandler, ResponseStream {
  onDrain: (() => void) | undefined;
  readonly sendFramed: SendFramed | undefined;
  private readonly requests: RequestStream;

  constructor(
    method: StreamMethod,
    private readonly call: StreamCall,
    isOwn: boolean,
  ) {
    call.onDrain = () => this.onDrain?.();
    this.sendFramed = call.takesFrames
      ? (chunk, messages, lender) => call.sendFramed(chunk, messages, lender)
      : undefined;
    this.requests = method.open(new StreamContext(call, isOwn), this);
  }

  send(message: Uint8Array): boolean {
    return this.call.send(message);
  }

  end(error?: ProtocolError): void {
    if (error === undefined) this.call.end();
    else this.call.fail(error.code, error.message);
  }

  message(request: Uint8Array): void {
    // The received bytes are valid only during this call, so they are copied.
    this.requests.message(Buffer.from(request));
  }

  halfClose(): void {
    this.requests.halfClose();
  }

  cancel(): void {
    this.requests.cancel();
  }
}
