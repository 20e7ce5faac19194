import { Server, type Socket } from 'node:net';

/** The private members of an application or microservice that lead to its transports. */
interface Transports {
  readonly microservices?: readonly Transports[];
  /** Nest 11 renamed it to `serverInstance`. */
  readonly server?: { readonly server?: unknown };
  readonly serverInstance?: { readonly server?: unknown };
}

/**
 * The open connections of an application's TCP microservices. Nest 10 leaves it to the exit to close them. The SDK
 * delays that exit, and each message that arrived meanwhile would fail instead of going to another instance.
 */
export class MessageConnections {
  private readonly servers = new WeakSet<Server>();
  private readonly sockets = new Set<Socket>();

  get areOpen(): boolean {
    return this.sockets.size > 0;
  }

  /** Call it before the microservices listen. */
  observe(application: Transports): void {
    for (const each of application.microservices ?? [application]) {
      const server = (each.serverInstance ?? each.server)?.server;
      if (!(server instanceof Server) || this.servers.has(server)) continue;
      this.servers.add(server);
      server.on('connection', (socket) => {
        this.sockets.add(socket);
        socket.once('close', () => this.sockets.delete(socket));
      });
    }
  }

  close(): void {
    for (const socket of this.sockets) socket.destroySoon();
  }
}
