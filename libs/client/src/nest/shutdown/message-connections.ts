import { Server, type Socket } from 'node:net';
import { checkPrivateParts, missingMembers } from '../../base/private-parts.js';

interface Microservice {
  /** Exists since Nest 11. */
  readonly unwrap?: () => unknown;
  /** The transport in Nest 10, where it is private. */
  readonly server?: { readonly server?: unknown };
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
  observe(microservices: readonly Microservice[]): void {
    for (const microservice of microservices) {
      const server = serverOf(microservice);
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

function serverOf(microservice: Microservice): unknown {
  if (microservice.unwrap === undefined) {
    const missing = missingMembers(microservice, 'server');
    checkPrivateParts(
      '@nestjs/microservices',
      missing,
      'TCP connections stay open during the last shutdown step',
    );
    return microservice.server?.server;
  }
  try {
    return microservice.unwrap();
  } catch {
    // Other transports have nothing to return before they listen.
    return undefined;
  }
}
