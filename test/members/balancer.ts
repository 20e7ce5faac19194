import { once } from 'node:events';
import { type AddressInfo, connect, createServer, type Socket } from 'node:net';

interface Route {
  readonly port: number;
  readonly sockets: readonly Socket[];
}

/** Passes TCP connections to local ports in turn. Like a Kubernetes Service, it never moves an open connection. */
export class Balancer {
  /** The number of connections so far. */
  accepted = 0;
  private readonly server = createServer((near) => this.join(near));
  private readonly routes = new Set<Route>();
  private state: 'open' | 'cut' | 'silent' = 'open';

  /** @param ports the targets of new connections. */
  private constructor(public ports: readonly number[]) {}

  static async to(ports: readonly number[]): Promise<Balancer> {
    const balancer = new Balancer(ports);
    await once(balancer.server.listen(0, '127.0.0.1'), 'listening');
    return balancer;
  }

  get port(): number {
    return (this.server.address() as AddressInfo).port;
  }

  get address(): string {
    return `127.0.0.1:${this.port}`;
  }

  /** The target of each open connection, oldest first. */
  get portsInUse(): readonly number[] {
    return [...this.routes].map(({ port }) => port);
  }

  /** Closes the open connections, or only those to one target. */
  reset(port?: number): void {
    for (const route of this.routes) if (port === undefined || route.port === port) this.end(route);
  }

  /** Closes all connections, and each new one until `restore`. */
  cut(): void {
    this.state = 'cut';
    this.reset();
  }

  /** Keeps the connections open, and drops their data until `restore`. */
  fallSilent(): void {
    this.state = 'silent';
  }

  /** Connections that have lost data are closed. */
  restore(): void {
    if (this.state === 'silent') this.reset();
    this.state = 'open';
  }

  async close(): Promise<void> {
    this.cut();
    await new Promise((closed) => this.server.close(closed));
  }

  private join(near: Socket): void {
    if (this.state === 'cut') return void near.destroy();
    const port = this.ports[this.accepted++ % this.ports.length];
    const far = connect(port, '127.0.0.1');
    const route: Route = { port, sockets: [near, far] };
    this.routes.add(route);
    this.forward(route, near, far);
    this.forward(route, far, near);
  }

  private forward(route: Route, from: Socket, to: Socket): void {
    from.setNoDelay();
    from.on('data', (chunk) => this.state === 'open' && to.write(chunk));
    from.on('error', () => this.end(route));
    from.on('close', () => this.end(route));
  }

  private end(route: Route): void {
    this.routes.delete(route);
    for (const socket of route.sockets) socket.destroy();
  }
}
