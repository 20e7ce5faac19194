import { type IncomingMessage, request as httpRequest, type ServerResponse } from 'node:http';
import { type AddressInfo, createServer, type Server } from 'node:net';
import { authorHeader } from '@conclave/center-api';
import { type ExecutionContext } from '@nestjs/common';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { OwnPagesGuard } from '../../apps/center/src/platform/access/own-pages.guard.js';
import { AccessPolicy } from '../../apps/server/src/http-api/access-policy.js';
import { HttpFront } from '../../apps/server/src/http-api/http-front.js';
import { CenterProxy } from '../../apps/server/src/supervisor/center-proxy.js';

/**
 * What a browser on the machine of a member sends for the page of an attacker. `rebound`: the attacker's name leads to
 * this machine now, so the browser takes the member for the attacker's own server.
 */
const rebound = 'evil.example:2379';
const own = 'localhost:2379';

interface Row {
  readonly who: string;
  readonly method: string;
  readonly host: string;
  readonly origin?: string;
  /** The statuses for the JSON API and for the config center. */
  readonly statuses: readonly [number, number];
}

const rows: readonly Row[] = [
  { who: 'a program', method: 'GET', host: own, statuses: [200, 200] },
  { who: 'a program', method: 'POST', host: own, statuses: [200, 200] },
  { who: "a member's own page", method: 'POST', host: own, origin: `http://${own}`, statuses: [200, 200] },
  { who: 'a proxy with a name of its own', method: 'POST', host: 'config.example', statuses: [200, 421] },
  {
    who: 'a page on another port',
    method: 'POST',
    host: own,
    origin: 'http://localhost:3000',
    statuses: [403, 403],
  },
  { who: 'a foreign page', method: 'GET', host: own, origin: 'http://evil.example', statuses: [403, 403] },
  { who: 'a foreign page', method: 'POST', host: own, origin: 'http://evil.example', statuses: [403, 403] },
  {
    who: 'a foreign page',
    method: 'OPTIONS',
    host: own,
    origin: 'http://evil.example',
    statuses: [403, 403],
  },
  { who: 'a page in a sandbox', method: 'POST', host: own, origin: 'null', statuses: [403, 403] },
  { who: 'a rebound page', method: 'GET', host: rebound, statuses: [421, 421] },
  { who: 'a rebound page', method: 'HEAD', host: rebound, statuses: [421, 421] },
  { who: 'a rebound page', method: 'POST', host: rebound, origin: `http://${rebound}`, statuses: [403, 421] },
  { who: 'a rebound page', method: 'PUT', host: rebound, origin: `http://${rebound}`, statuses: [403, 421] },
  {
    who: 'a rebound page',
    method: 'DELETE',
    host: rebound,
    origin: `http://${rebound}`,
    statuses: [403, 421],
  },
  {
    who: 'a page with a number for its name',
    method: 'POST',
    host: own,
    origin: 'http://2130706433',
    statuses: [403, 403],
  },
];

/** The config center as far as it judges pages. */
function answerAsCenter(request: IncomingMessage, response: ServerResponse): void {
  const context = { switchToHttp: () => ({ getRequest: () => request }) } as unknown as ExecutionContext;
  try {
    response.writeHead(new OwnPagesGuard().canActivate(context) ? 200 : 403).end();
  } catch {
    response.writeHead(403).end();
  }
}

describe.each([true, false])('web pages, where the listener is loopback only: %s', (isLoopbackOnly) => {
  const policy = new AccessPolicy({ cors: [], hostWhitelist: [], ownHosts: [], isLoopbackOnly });
  const front = new HttpFront(policy);
  let server: Server;
  let port: number;

  beforeAll(async () => {
    const proxy = new CenterProxy({ ready: () => Promise.resolve('') });
    front.delegate({
      isMeant: (url = '') => url.startsWith('/api/'),
      hostFailure: (host, names) => proxy.hostFailure(host, names),
      forward: answerAsCenter,
      upgrade: (_request, socket) => socket.destroy(),
    });
    front.install((_request, response) => response.end());
    server = createServer((socket) => front.accept(socket));
    await new Promise<void>((listening) => server.listen(0, '127.0.0.1', listening));
    ({ port } = server.address() as AddressInfo);
  });

  afterAll(async () => {
    server.close();
    await front.close();
  });

  function statusOf(path: string, { method, host, origin }: Row): Promise<number> {
    const json = { 'content-type': 'application/json', [authorHeader]: 'somebody' };
    const headers = { host, ...json, ...(origin === undefined ? {} : { origin }) };
    const options = { host: '127.0.0.1', port, path, method, headers, agent: false };
    return new Promise((resolve, reject) => {
      const request = httpRequest(options, (response) => resolve(response.resume().statusCode ?? 0));
      request.on('error', reject).end();
    });
  }

  it.each(rows)('$who: $method', async (row) => {
    const paths = ['/v3/kv/range', '/api/v1/apps'];
    // Beyond loopback, reads outside the config center accept any name. They return no stored data.
    const [json, center] = row.statuses;
    const expected = [json === 421 && !isLoopbackOnly ? 200 : json, center];
    expect(await Promise.all(paths.map((path) => statusOf(path, row)))).toEqual(expected);
  });
});
