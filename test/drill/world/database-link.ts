import { once } from 'node:events';
import { type AddressInfo, connect, createServer, type Server, type Socket } from 'node:net';
import { pipeline } from 'node:stream';

/** Relays the application's connections to PostgreSQL, so that an outage does not also lose the drill's evidence. */
export class DatabaseLink {
  private readonly server: Server = createServer({ noDelay: true }, (socket) => this.relay(socket));
  private readonly sockets = new Set<Socket>();
  private isConnected = true;

  private constructor(private readonly databasePort: number) {}

  static async start(databasePort: number): Promise<DatabaseLink> {
    const link = new DatabaseLink(databasePort);
    await once(link.server.listen(0, '127.0.0.1'), 'listening');
    return link;
  }

  get port(): number {
    return (this.server.address() as AddressInfo).port;
  }

  /** Closes all connections, and each new one until `reconnect`. */
  disconnect(): void {
    this.isConnected = false;
    for (const socket of this.sockets) socket.destroy();
  }

  reconnect(): void {
    this.isConnected = true;
  }

  close(): void {
    this.disconnect();
    this.server.close();
  }

  private relay(socket: Socket): void {
    if (!this.isConnected) return void socket.destroy();
    this.sockets.add(socket);
    const database = connect({ host: '127.0.0.1', port: this.databasePort, noDelay: true });
    pipeline(socket, database, socket, () => this.sockets.delete(socket));
  }
}
