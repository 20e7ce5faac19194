import { once } from 'node:events';
import { createServer, type IncomingMessage, request as forward, type ServerResponse } from 'node:http';
import { type AddressInfo } from 'node:net';

export interface Loss {
  /** Matches `METHOD /path`. */
  readonly of: RegExp;
  readonly drops: 'request' | 'response';
  /** Runs after the center has responded, and before the client's connection is closed. */
  readonly meanwhile?: () => Promise<void> | void;
}

/** An HTTP proxy that loses chosen requests or responses, each once. */
export class LossyProxy {
  /** The losses that have not happened yet. */
  readonly losses: Loss[] = [];
  /** Responds to a request for an outcome like a center that does not know the route. */
  hidesOutcomes = false;
  private readonly server = createServer((request, response) => this.handle(request, response));

  constructor(private readonly target: string) {}

  /** Resolves to the proxy's URL. */
  async listen(): Promise<string> {
    await once(this.server.listen(0, '127.0.0.1'), 'listening');
    return `http://127.0.0.1:${(this.server.address() as AddressInfo).port}`;
  }

  close(): void {
    this.server.close().closeAllConnections();
  }

  private handle(request: IncomingMessage, response: ServerResponse): void {
    const { method, url = '', headers } = request;
    if (this.hidesOutcomes && url.endsWith('/outcome'))
      return void response
        .writeHead(404)
        .end(JSON.stringify({ code: 'not-found', message: `Cannot POST ${url}` }));
    const loss = this.losses[0]?.of.test(`${method} ${url}`) ? this.losses.shift() : undefined;
    if (loss?.drops === 'request') return void response.destroy();
    const onward = forward(this.target + url, { method, headers, agent: false }, (answer) => {
      if (loss === undefined) return void answer.pipe(response.writeHead(answer.statusCode!, answer.headers));
      void once(answer.resume(), 'end')
        .then(loss.meanwhile)
        .finally(() => response.destroy());
    });
    request.pipe(onward.on('error', () => response.destroy()));
  }
}
