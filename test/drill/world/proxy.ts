import { type IncomingMessage, request, type RequestOptions } from 'node:http';
import { text } from 'node:stream/consumers';
import { type LocalServer, serve } from './local-server.js';

export interface Reply {
  readonly status: number;
  readonly body: string;
  readonly process: string | undefined;
}

export interface SendOptions extends Pick<RequestOptions, 'method' | 'headers'> {
  readonly body?: string;
}

/** It only detects hangs. */
const timeoutMs = 120_000;

/**
 * Sends a request, and resolves to undefined if the server has not accepted it. Node.js sends
 * `100 Continue` before it calls the application, which separates a closed listener from a dropped request.
 */
export function send(
  url: string,
  { method, headers, body = '' }: SendOptions = {},
): Promise<Reply | undefined> {
  return new Promise((resolve) => {
    let isAccepted = false;
    const signal = AbortSignal.timeout(timeoutMs);
    const fail = ({ message }: Error): void =>
      resolve(
        isAccepted || signal.aborted
          ? { status: signal.aborted ? 504 : 502, body: message, process: undefined }
          : undefined,
      );
    const read = async (response: IncomingMessage): Promise<Reply> => ({
      status: response.statusCode!,
      body: await text(response),
      process: response.headersDistinct['x-process']?.[0],
    });
    request(url, {
      method,
      signal,
      agent: false,
      headers: { ...headers, expect: '100-continue', 'content-length': Buffer.byteLength(body) },
    })
      .on('continue', () => (isAccepted = true))
      .on('response', (response) => void read(response).then(resolve, fail))
      .on('error', fail)
      .end(body);
  });
}

export interface Backend {
  /** Resolves to undefined if no process has accepted the request. */
  send(path: string, options: SendOptions): Promise<Reply | undefined>;
}

/** A round-robin proxy. It uses a stopping backend until its server closes, and never repeats an accepted request. */
export function startProxy(backends: () => readonly Backend[]): Promise<LocalServer> {
  let turn = 0;
  return serve(async (incoming, response) => {
    const { url = '', method, headers } = incoming;
    const body = await text(incoming);
    const all = backends();
    const first = turn++ % all.length;
    for (const backend of [...all.slice(first), ...all.slice(0, first)]) {
      const reply = await backend.send(url, { method, headers, body });
      if (reply !== undefined)
        return void response.writeHead(reply.status, { 'x-process': reply.process }).end(reply.body);
    }
    response.writeHead(503).end('no process accepts requests');
  });
}
