import { connect, createServer, type Server, type Socket } from 'node:net';

/**
 * Forwards connections to a port, and can be cut. Cutting resets the connections, and refuses new ones until
 * the line is mended.
 */
export class CuttableLine {
  private readonly sockets = new Set<Socket>();
  private isCut = false;
  private refused = 0;
  private onRefused: () => void = () => undefined;

  private constructor(
    private readonly server: Server,
    private readonly target: number,
  ) {
    server.on('connection', (near) => this.join(near));
  }

  static async to(port: number): Promise<CuttableLine> {
    const server = createServer();
    await new Promise<void>((listening) => server.listen(0, '127.0.0.1', listening));
    return new CuttableLine(server, port);
  }

  /** `127.0.0.1:port` */
  get address(): string {
    return `127.0.0.1:${(this.server.address() as { port: number }).port}`;
  }

  cut(): void {
    this.isCut = true;
    for (const socket of this.sockets) socket.resetAndDestroy();
  }

  /** Resolves when this number of connections was refused since the line was made. */
  async hasRefused(count: number): Promise<void> {
    while (this.refused < count) await new Promise<void>((resolve) => (this.onRefused = resolve));
  }

  mend(): void {
    this.isCut = false;
  }

  async close(): Promise<void> {
    this.cut();
    await new Promise((closed) => this.server.close(closed));
  }

  private join(near: Socket): void {
    if (this.isCut) {
      near.resetAndDestroy();
      this.refused += 1;
      this.onRefused();
      return;
    }
    const far = connect(this.target, '127.0.0.1');
    for (const [from, to] of [
      [near, far],
      [far, near],
    ] as const) {
      this.sockets.add(from);
      from.pipe(to);
      from.on('error', () => to.destroy());
      from.on('close', () => {
        this.sockets.delete(from);
        to.destroy();
      });
    }
  }
}
