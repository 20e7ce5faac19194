import { type Buffer } from 'node:buffer';
import { type IncomingHttpHeaders, type IncomingMessage, type Server } from 'node:http';
import { type Duplex } from 'node:stream';
import { type LiveEvent } from '@conclave/center-api';
import { Injectable, type OnModuleDestroy, type OnModuleInit } from '@nestjs/common';
import { HttpAdapterHost } from '@nestjs/core';
import { WebSocket, WebSocketServer } from 'ws';
import { Access } from '../access/access.js';
import { isCrossOrigin } from '../access/own-pages.guard.js';
import { type Principal } from '../access/principal.js';
import { LiveRows } from '../store/live-rows.js';
import { liveEvents } from './live-events.js';

const path = '/api/v1/live';
/** The interval of pings. A browser that disappears silently is noticed after two of them. */
const pingEveryMs = 30_000;
/** A page that cannot keep up is disconnected. It reads everything again when it reconnects. */
const bufferedBytesMax = 1024 * 1024;

/** The connection of a page. */
interface PageSocket extends WebSocket {
  /** True when it has answered the last ping. */
  isAlive: boolean;
  /** The user of the page. Every ping updates it, because sessions end and rights change. */
  principal: Principal;
  readonly headers: IncomingHttpHeaders;
}

/** Reports changes to open pages, over one WebSocket for each page. */
@Injectable()
export class LiveSocket implements OnModuleInit, OnModuleDestroy {
  private readonly sockets = new WebSocketServer({ noServer: true, maxPayload: 1_024 });
  private pings: NodeJS.Timeout | undefined;

  constructor(
    private readonly host: HttpAdapterHost,
    private readonly rows: LiveRows,
    private readonly access: Access,
  ) {}

  onModuleInit(): void {
    const server = this.host.httpAdapter.getHttpServer() as Server;
    server.on('upgrade', (request: IncomingMessage, socket: Duplex, head: Buffer) =>
      this.join(request, socket, head),
    );
    this.pings = setInterval(() => this.ping(), pingEveryMs);
  }

  onModuleDestroy(): void {
    clearInterval(this.pings);
    for (const socket of this.sockets.clients) socket.terminate();
    this.sockets.close();
  }

  private join(request: IncomingMessage, socket: Duplex, head: Buffer): void {
    const { pathname, searchParams } = new URL(request.url ?? '/', 'http://center');
    const env = searchParams.get('env');
    // WebSocket has no preflight, so a matching host name is not enough. A rejected console polls instead.
    const isForeign = isCrossOrigin(request.headers);
    if (pathname !== path || env === null || isForeign) {
      socket.end(`HTTP/1.1 ${isForeign ? '403 Forbidden' : '404 Not Found'}\r\nconnection: close\r\n\r\n`);
      return;
    }
    const refuse = (): void => void socket.end('HTTP/1.1 401 Unauthorized\r\nconnection: close\r\n\r\n');
    this.access
      .principalOf(request.headers, false)
      .then(
        (principal) =>
          this.sockets.handleUpgrade(request, socket, head, (joined) =>
            this.serve(Object.assign(joined, { isAlive: true, principal, headers: request.headers }), env),
          ),
        refuse,
      );
  }

  private serve(socket: PageSocket, env: string): void {
    const events = liveEvents(this.rows, env).subscribe({
      next: (event) => {
        if (!isVisible(socket.principal, env, event)) return;
        if (socket.bufferedAmount > bufferedBytesMax) socket.terminate();
        else socket.send(JSON.stringify(event));
      },
      error: () => socket.terminate(),
    });
    socket.on('pong', () => (socket.isAlive = true));
    socket.on('error', () => socket.terminate());
    socket.on('close', () => events.unsubscribe());
  }

  private ping(): void {
    for (const socket of this.sockets.clients as Set<PageSocket>) {
      if (!socket.isAlive) {
        socket.terminate();
        continue;
      }
      socket.isAlive = false;
      if (socket.readyState === WebSocket.OPEN) socket.ping();
      this.access.principalOf(socket.headers, false).then(
        (principal) => (socket.principal = principal),
        // The page asks for a login when it connects again.
        () => socket.terminate(),
      );
    }
  }
}

/** An event names places, so it goes only to those who may see them. */
function isVisible(principal: Principal, env: string, { app, namespace }: LiveEvent): boolean {
  if (app === undefined) return true;
  return principal.may('viewer', { env, app, ...(namespace === undefined ? {} : { namespace }) });
}
