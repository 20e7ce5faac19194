import { once } from 'node:events';
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import { type AddressInfo } from 'node:net';
import { buffer } from 'node:stream/consumers';
import { gunzipSync } from 'node:zlib';

/** Stands in for Sentry and for an OpenTelemetry collector. The first segment of a URL's path names the sender. */
export class Collector {
  private readonly server = createServer((request, response) => {
    // An application can exit during an export.
    this.receive(request, response).catch(() => response.destroy());
  });
  private readonly bodies = new Map<string, string>();

  get port(): number {
    return (this.server.address() as AddressInfo).port;
  }

  async listen(): Promise<void> {
    await once(this.server.listen(0, '127.0.0.1'), 'listening');
  }

  receivedFrom(sender: string): string {
    return this.bodies.get(sender) ?? '';
  }

  close(): Promise<void> {
    this.server.closeAllConnections();
    return new Promise((resolve) => this.server.close(() => resolve()));
  }

  private async receive(request: IncomingMessage, response: ServerResponse): Promise<void> {
    const [, sender] = request.url!.split('/');
    const body = await buffer(request);
    const plain = request.headers['content-encoding'] === 'gzip' ? gunzipSync(body) : body;
    this.bodies.set(sender, this.receivedFrom(sender) + plain.toString());
    response.setHeader('content-type', 'application/json').end('{}');
  }
}
