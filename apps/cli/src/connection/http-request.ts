import type * as Http from 'node:http';
import { type TlsMaterial } from './tls.js';

export interface RequestLimits {
  readonly connectMs: number;
  readonly idleMs: number;
}

export interface HttpRequest {
  readonly method: string;
  readonly headers: Readonly<Record<string, string>>;
  readonly body?: string | Uint8Array;
  readonly signal?: AbortSignal;
}

export interface HttpResponse {
  readonly status: number;
  readonly headers: Http.IncomingMessage['headersDistinct'];
  readonly body: Buffer;
}

/** The same limits as those of the built-in `fetch`. */
const defaultLimits: RequestLimits = { connectMs: 10_000, idleMs: 300_000 };
/** Shorter than the usual timeouts of servers, which would otherwise close a connection while it is being reused. */
const keepAliveMs = 4_000;

/** Sends requests with `node:http` and `node:https`, reuses connections, and reads whole responses. */
export class HttpRequester {
  private readonly agents = new Map<string, Http.Agent>();

  constructor(
    private readonly tls: TlsMaterial,
    private readonly limits: RequestLimits = defaultLimits,
  ) {}

  /** An error with `syscall: 'connect'` means that nothing was sent. */
  async send(url: URL, { body, ...request }: HttpRequest): Promise<HttpResponse> {
    // An `import` would load TLS for every URL, and also the built-in `fetch`.
    const http = process.getBuiltinModule(url.protocol === 'https:' ? 'node:https' : 'node:http');
    const agent =
      this.agents.get(url.protocol) ?? new http.Agent({ ...this.tls, keepAlive: true, timeout: keepAliveMs });
    if (this.agents.has(url.protocol)) await noticeClosedConnections();
    this.agents.set(url.protocol, agent);
    // Node.js does not frame the body of a DELETE request by itself.
    const length = request.method === 'GET' ? {} : { 'content-length': Buffer.byteLength(body ?? '') };
    const { connectMs, idleMs } = this.limits;
    const options = { ...request, agent, timeout: idleMs, headers: { ...request.headers, ...length } };
    return new Promise((resolve, reject) => {
      const sent = http.request(
        url,
        options,
        (response) => void readResponse(response).then(resolve, reject),
      );
      const isConnected = limitConnecting(sent, connectMs);
      sent.on('timeout', () => sent.destroy(new Error('the request timed out')));
      sent.on('error', (error) => reject(isConnected() ? error : connectError(error)));
      // With a string, Node.js would encode the headers as UTF-8 too.
      sent.end(typeof body === 'string' ? Buffer.from(body) : body);
    });
  }
}

/** An editor blocks the event loop for minutes. Two turns include the timers and a poll, from any phase. */
function noticeClosedConnections(): Promise<void> {
  return new Promise((resolve) => void setImmediate(() => setImmediate(resolve)));
}

function readResponse(response: Http.IncomingMessage): Promise<HttpResponse> {
  const { statusCode: status = 502, headersDistinct: headers } = response;
  const chunks: Buffer[] = [];
  return new Promise((resolve, reject) => {
    response.on('data', (chunk: Buffer) => chunks.push(chunk)).on('error', reject);
    response.on('end', () => resolve({ status, headers, body: Buffer.concat(chunks) }));
  });
}

/** Fails the request unless it connects in time, including a TLS handshake. The result tells whether it has. */
function limitConnecting(sent: Http.ClientRequest, limitMs: number): () => boolean {
  let isConnected = false;
  const timer = setTimeout(() => sent.destroy(new Error('the connection timed out')), limitMs);
  const connected = (): void => {
    isConnected = true;
    clearTimeout(timer);
  };
  const event = sent.protocol === 'https:' ? 'secureConnect' : 'connect';
  sent.once('socket', (socket) => (sent.reusedSocket ? connected() : socket.once(event, connected)));
  sent.once('close', () => clearTimeout(timer));
  return () => isConnected;
}

/** `syscall` tells `CenterClient` that nothing was sent. */
function connectError(cause: Error): Error {
  return Object.assign(new Error('cannot connect', { cause }), { syscall: 'connect' });
}
