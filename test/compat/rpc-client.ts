import { Client, credentials, Metadata, type ClientDuplexStream, type ServiceError } from '@grpc/grpc-js';
import { etcdserverpb } from '@conclave/protocol';

interface Codec<T> {
  encode(message: T): { finish(): Uint8Array };
  decode(bytes: Uint8Array): T;
}

/** Only a call that a server has forgotten waits this long. Its outcome is then code 4. */
const patienceMs = 15_000;

/** The result of a call: the decoded response, or the status. */
export type Outcome<T> = { readonly ok: T } | { readonly code: number; readonly message: string };

/**
 * A simple client that uses the reference implementation of gRPC. So the test compares only the servers and
 * none of this project's client code.
 */
export class RpcClient {
  private readonly client: Client;

  constructor(address: string) {
    this.client = new Client(address, credentials.createInsecure());
  }

  call<Req, Res>(
    path: string,
    request: Req,
    requestCodec: Codec<Req>,
    responseCodec: Codec<Res>,
    token?: string,
    signal?: AbortSignal,
  ): Promise<Outcome<Res>> {
    return new Promise((resolve) => {
      const call = this.client.makeUnaryRequest(
        path,
        (message: Req) => Buffer.from(requestCodec.encode(message).finish()),
        (bytes: Buffer) => responseCodec.decode(bytes),
        request,
        metadataWith(token),
        { deadline: Date.now() + patienceMs },
        (error: ServiceError | null, response?: Res) => {
          if (error !== null) resolve({ code: error.code, message: error.details });
          else resolve({ ok: response as Res });
        },
      );
      signal?.addEventListener('abort', () => call.cancel());
    });
  }

  /** Opens a stream, sends one message, and resolves with the first answer or the error. */
  first<Req, Res>(
    path: string,
    request: Req,
    requestCodec: Codec<Req>,
    responseCodec: Codec<Res>,
    token?: string,
  ): Promise<Outcome<Res>> {
    return new Promise((resolve) => {
      const stream = this.client.makeBidiStreamRequest(
        path,
        (message: Req) => Buffer.from(requestCodec.encode(message).finish()),
        (bytes: Buffer) => responseCodec.decode(bytes),
        metadataWith(token),
        { deadline: Date.now() + patienceMs },
      );
      stream.once('data', (ok: Res) => {
        resolve({ ok });
        stream.cancel();
      });
      stream.on('error', ({ code, details }: ServiceError) => resolve({ code, message: details }));
      stream.write(request);
    });
  }

  /** Opens a server stream. Returns the list of its responses, which grows until the signal aborts. */
  collect<Req, Res>(
    path: string,
    request: Req,
    requestCodec: Codec<Req>,
    responseCodec: Codec<Res>,
    signal: AbortSignal,
  ): Outcome<Res>[] {
    const outcomes: Outcome<Res>[] = [];
    const stream = this.client.makeServerStreamRequest(
      path,
      (message: Req) => Buffer.from(requestCodec.encode(message).finish()),
      (bytes: Buffer) => responseCodec.decode(bytes),
      request,
    );
    stream.on('data', (ok: Res) => outcomes.push({ ok }));
    stream.on('error', ({ code, details }: ServiceError) => outcomes.push({ code, message: details }));
    signal.addEventListener('abort', () => stream.cancel());
    return outcomes;
  }

  watch(): ClientDuplexStream<etcdserverpb.WatchRequest, etcdserverpb.WatchResponse> {
    return this.client.makeBidiStreamRequest(
      '/etcdserverpb.Watch/Watch',
      (message: etcdserverpb.WatchRequest) => Buffer.from(etcdserverpb.WatchRequest.encode(message).finish()),
      (bytes: Buffer) => etcdserverpb.WatchResponse.decode(bytes),
    );
  }

  close(): void {
    this.client.close();
  }
}

function metadataWith(token: string | undefined): Metadata {
  const metadata = new Metadata();
  if (token !== undefined) metadata.set('token', token);
  return metadata;
}
