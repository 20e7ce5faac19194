import { once } from 'node:events';
import { createServer } from 'node:http';
import { type AddressInfo, connect } from 'node:net';
import { type Duplex, pipeline } from 'node:stream';

/** A `CONNECT` proxy on a free loopback port. Whatever host is requested, it connects to that port of 127.0.0.1. */
export class TunnelProxy {
  readonly requests: { readonly target: string; readonly authorization: string | undefined }[] = [];
  /** Another status denies the tunnel, and undefined leaves the request without a response. */
  status: number | undefined = 200;
  readonly sockets = new Set<Duplex>();

  private readonly server = createServer().on('connect', ({ url: target = '', headers }, socket) => {
    this.requests.push({ target, authorization: headers['proxy-authorization'] });
    this.sockets.add(socket);
    socket.on('error', () => undefined).on('close', () => this.sockets.delete(socket));
    if (this.status === undefined) return void socket.on('end', () => socket.destroy()).resume();
    socket.write(`HTTP/1.1 ${this.status} Status\r\n\r\n`);
    if (this.status !== 200) return void socket.end();
    pipeline(socket, connect(Number(target.split(':').at(-1)), '127.0.0.1'), socket, () => undefined);
  });

  static async start(): Promise<TunnelProxy> {
    const proxy = new TunnelProxy();
    await once(proxy.server.listen(0, '127.0.0.1'), 'listening');
    return proxy;
  }

  get url(): string {
    return `http://127.0.0.1:${(this.server.address() as AddressInfo).port}`;
  }

  close(): void {
    this.server.close();
    for (const socket of this.sockets) socket.destroy();
  }
}
