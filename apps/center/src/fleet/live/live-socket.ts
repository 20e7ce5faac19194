import { type Buffer } from 'node:buffer';
import { type IncomingMessage, type Server } from 'node:http';
import { type Duplex } from 'node:stream';
import { isDeepStrictEqual } from 'node:util';
import { type LiveEvent } from '@conclave/center-api';
import { Injectable, type OnModuleDestroy, type OnModuleInit } from '@nestjs/common';
import { HttpAdapterHost } from '@nestjs/core';
import { exhaustMap, merge, Observable, tap } from 'rxjs';
import { WebSocket, WebSocketServer } from 'ws';
import { Access, type FollowedLogin } from '../../platform/access/access.js';
import { isCrossOrigin } from '../../platform/access/own-pages.guard.js';
import { CenterClock } from '../../platform/runtime/runtime.js';
import { every } from '../../platform/runtime/timing.js';
import { LiveService } from './live.service.js';

const path = '/api/v1/live';
/** The interval of pings. A browser that disappears silently is noticed after two of them. */
const pingEveryMs = 30_000;
/** A connection closes within this time after its login ends or its roles change. */
const loginCheckMs = 2_000;
/** A page that cannot keep up is disconnected. It reads everything again when it reconnects. */
const bufferedBytesMax = 1024 * 1024;

/** Reports changes to open pages, over one WebSocket for each page. */
@Injectable()
export class LiveSocket implements OnModuleInit, OnModuleDestroy {
  private readonly sockets = new WebSocketServer({ noServer: true, maxPayload: 1_024 });

  constructor(
    private readonly host: HttpAdapterHost,
    private readonly live: LiveService,
    private readonly access: Access,
    private readonly clock: CenterClock,
  ) {}

  onModuleInit(): void {
    const server = this.host.httpAdapter.getHttpServer() as Server;
    server.on('upgrade', (request: IncomingMessage, socket: Duplex, head: Buffer) => {
      socket.on('error', () => socket.destroy());
      this.join(request, socket, head).catch(() => reject(socket, '401 Unauthorized'));
    });
  }

  onModuleDestroy(): void {
    for (const socket of this.sockets.clients) socket.terminate();
    this.sockets.close();
  }

  private async join(request: IncomingMessage, socket: Duplex, head: Buffer): Promise<void> {
    const { pathname, searchParams } = new URL(request.url ?? '/', 'http://center');
    const env = searchParams.get('env');
    // WebSocket has no preflight, so a matching host name is not enough. A rejected console polls instead.
    if (isCrossOrigin(request.headers)) return reject(socket, '403 Forbidden');
    if (pathname !== path || env === null) return reject(socket, '404 Not Found');
    const login = await this.access.follow(request.headers);
    const events$ = this.live.events(login.principal, env);
    this.sockets.handleUpgrade(request, socket, head, (joined) => {
      const work = merge(this.send(joined, events$), this.ping(joined), this.checkLogin(login)).subscribe({
        // The page reconnects, reads everything again, and asks for a login if it needs one.
        error: () => joined.terminate(),
      });
      joined.on('error', () => joined.terminate());
      joined.on('close', () => work.unsubscribe());
    });
  }

  private send(socket: WebSocket, events$: Observable<LiveEvent>): Observable<unknown> {
    return events$.pipe(
      tap((event) => {
        if (socket.bufferedAmount > bufferedBytesMax) socket.terminate();
        else socket.send(JSON.stringify(event));
      }),
    );
  }

  private ping(socket: WebSocket): Observable<unknown> {
    let isAlive = true;
    socket.on('pong', () => (isAlive = true));
    const ping = (): void => {
      if (!isAlive) socket.terminate();
      else if (socket.readyState === WebSocket.OPEN) socket.ping();
      isAlive = false;
    };
    return every(this.clock, pingEveryMs).pipe(tap(ping));
  }

  private checkLogin({ principal, refresh }: FollowedLogin): Observable<unknown> {
    const check = async (): Promise<void> => {
      if (!isDeepStrictEqual((await refresh()).session, principal.session))
        throw new Error('the roles have changed');
    };
    return every(this.clock, loginCheckMs).pipe(exhaustMap(check));
  }
}

function reject(socket: Duplex, status: string): void {
  socket.end(`HTTP/1.1 ${status}\r\nconnection: close\r\n\r\n`);
}
