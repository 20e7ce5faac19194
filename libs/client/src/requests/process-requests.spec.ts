import Fastify from 'fastify';
import { once } from 'node:events';
import { Agent, createServer, get } from 'node:http';
import {
  connect as connectHttp2,
  constants,
  createServer as createHttp2Server,
  type ServerHttp2Stream,
} from 'node:http2';
import { type AddressInfo, connect } from 'node:net';
import { afterEach, beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest';
import { type RequestSource } from '../base/request-source.js';
import { redactRoute } from '../config/model/redaction.js';
import { observeRequests, processRequests } from './process-requests.js';

const names = 'ok 404 4xx 503 5xx reset overdue >30 >60 >100 >200 >300 >600 >1000 >2000 >3000'.split(' ');
let now: number;
let source: RequestSource;
const clock = { monotonic: () => now };
beforeEach(() => {
  now = 0;
  source = observeRequests(clock);
});
afterEach(() => source.close());

const named = (counts: readonly number[]) =>
  Object.fromEntries(names.flatMap((name, at) => (counts[at] === 0 ? [] : [[name, counts[at]]])));
const counted = (from = source) =>
  Object.fromEntries(from.sample('totals').routes.map(([route, counts]) => [route, named(counts)]));
const probed = () =>
  Object.fromEntries(source.sample('totals').work!.map(([name, counts]) => [name, named(counts)]));

async function listen(server: ReturnType<typeof createServer | typeof createHttp2Server>) {
  const sockets = new Set<{ destroy(): void }>();
  server.on('connection', (socket) => sockets.add(socket));
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => {
    server.close();
    for (const socket of sockets) socket.destroy();
  });
  return (server.address() as AddressInfo).port;
}

function send(port: number, path: string, options: object = {}) {
  return new Promise((resolve) =>
    get({ host: '127.0.0.1', port, path, agent: false, ...options }, (response) =>
      response.on('error', resolve).on('end', resolve).resume(),
    ).on('error', resolve),
  );
}

/** Sends a request that gets no complete response, and resolves when the server has it. */
async function open(server: ReturnType<typeof createServer>, port: number, path: string, headers = '') {
  const socket = connect(port, '127.0.0.1').on('error', () => undefined);
  socket.write(`GET ${path} HTTP/1.1\r\nHost: shop\r\n${headers}\r\n`);
  const [request] = await once(server, headers.includes('Upgrade') ? 'upgrade' : 'request');
  const closed = new Promise((resolve) => request.socket.once('close', resolve));
  return { socket, closed };
}

describe('HTTP/1 requests', () => {
  it('are counted by status class and latency, without their URLs and without probes', async () => {
    const port = await listen(
      createServer((request, response) => {
        const [status = 200, ms = 0] = request.url!.match(/\d+/g) ?? [];
        now += Number(ms);
        response.writeHead(Number(status)).end();
      }),
    );
    for (const path of ['/200/30', '/302/31', '/404/0', '/503/101', '/500/3001', '/502/0', '/200/10000'])
      await send(port, path);
    await send(port, '/health?ready');
    await send(port, '/200/0', { headers: { 'user-agent': 'kube-probe/1.33' } });
    const expected = { ok: 3, 404: 1, 503: 1, '5xx': 2, '>30': 1, '>100': 1, '>3000': 2 };
    await expect.poll(() => counted()).toEqual({ '': expected });
  });

  it('count as resets when the server destroys them, and as overdue when the client leaves', async () => {
    const upstream = Object.assign(new Error('upstream'), { code: 'ECONNRESET' });
    const server = createServer((request, response) => {
      if (request.url === '/socket') request.socket.destroy();
      if (request.url === '/midway') response.write('a', () => response.destroy(upstream));
      if (request.url === '/download') response.write('a');
    });
    const port = await listen(server);
    await send(port, '/socket');
    await send(port, '/midway');
    await expect.poll(() => counted()).toEqual({ '': { reset: 2 } });
    for (const [path, end] of [
      ['/hang', 'destroy'],
      ['/hang', 'resetAndDestroy'],
      ['/download', 'resetAndDestroy'],
    ] as const) {
      const { socket, closed } = await open(server, port, path);
      socket[end]();
      await closed;
    }
    expect(counted()).toEqual({ '': { reset: 2, overdue: 2, ok: 1 } });
  });

  it('are resets if their response ends after the server has destroyed the connection, and not before', async () => {
    const port = await listen(
      createServer(({ url, socket }, response) => {
        if (url === '/sent') response.end('a');
        socket.destroy();
        response.end();
      }),
    );
    for (const path of ['/sent', '/lost', '/lost']) await send(port, path);
    await expect.poll(() => counted()).toEqual({ '': { ok: 1, reset: 2 } });
  });

  it('are overdue once after 10 s, unless they are event streams or upgrades', async () => {
    const responses: { end(): void }[] = [];
    const server = createServer((request, response) => {
      if (request.url === '/events') response.writeHead(200).flushHeaders();
      responses.push(response);
    }).on('upgrade', () => undefined);
    const port = await listen(server);
    const hanging = await open(server, port, '/hang');
    await open(server, port, '/events');
    await open(server, port, '/silent-events', 'Accept: text/event-stream\r\n');
    await open(server, port, '/socket', 'Connection: Upgrade\r\nUpgrade: websocket\r\n');
    now = 9_999;
    expect(counted()).toEqual({});
    now = 10_000;
    expect(counted()).toEqual({ '': { overdue: 1, ok: 1 } });
    for (const response of responses) response.end();
    await once(hanging.socket, 'data');
    expect(counted()).toEqual({ '': { overdue: 1, ok: 1 } });
  });

  it("have Express's template, with a placeholder for the mount path of a router", async () => {
    const paths: Record<string, string> = { '/': '/', '/users/ann': '/', '/users/ann/notes/?id=1': '/notes' };
    const port = await listen(
      createServer((request, response) => {
        const path = paths[request.url!];
        Object.assign(request, { originalUrl: request.url, route: path && { path } });
        response.writeHead(path === undefined ? 413 : 200).end();
      }),
    );
    for (const path of [...Object.keys(paths), '/users/bob/notes']) await send(port, path);
    await expect
      .poll(() => counted())
      .toEqual({ 'GET /': { ok: 1 }, 'GET /*/*': { ok: 1 }, 'GET /*/*/notes': { ok: 1, '4xx': 1 } });
  });

  it('add one listener to a connection, however many requests it serves', async () => {
    const listeners = new Set<number>();
    const port = await listen(
      createServer(({ socket }, response) => {
        listeners.add(socket.getMaxListeners() - socket.listenerCount('close'));
        response.end();
      }),
    );
    const agent = new Agent({ keepAlive: true, maxSockets: 1 });
    onTestFinished(() => agent.destroy());
    await Promise.all(Array.from({ length: 30 }, () => send(port, '/', { agent })));
    await expect.poll(() => counted()).toEqual({ '': { ok: 30 } });
    source.close();
    await send(port, '/');
    expect(listeners.size).toBe(1);
  });

  it('are all counted when a client sends several at once', async () => {
    const server = createServer((request, response) => void (request.url === '/hang' || response.end()));
    const socket = connect(await listen(server), '127.0.0.1');
    socket.write(
      ['/a', '/b', '/hang', '/c'].map((path) => `GET ${path} HTTP/1.1\r\nHost: a\r\n\r\n`).join(''),
    );
    await expect.poll(() => counted()).toEqual({ '': { ok: 2 } });
    socket.destroy();
    await expect.poll(() => counted()).toEqual({ '': { ok: 3, overdue: 1 } });
  });
});

describe('health probes', () => {
  const kubelet = { headers: { 'user-agent': 'kube-probe/1.33' } };
  const probedServer = () =>
    createServer(({ url, socket }, response) => {
      const [, result = '200'] = url!.split('?');
      if (result === 'reset') socket.destroy();
      else if (result !== 'hang') response.writeHead(Number(result)).end();
    });

  it('fail by their status, a reset or a timeout, after their first pass', async () => {
    const server = probedServer();
    const port = await listen(server);
    for (const result of [503, 200, 503, 401, 'reset']) await send(port, `/ready?${result}`, kubelet);
    const { socket, closed } = await open(server, port, '/ready?hang', 'User-Agent: kube-probe/1.33\r\n');
    socket.destroy();
    await closed;
    expect([probed(), counted()]).toEqual([{ 'probe /ready': { ok: 1, '5xx': 4 } }, {}]);
  });

  it('end at a stop signal', async () => {
    vi.stubGlobal(Symbol.for('@conclave/client/requests'), undefined);
    source.close();
    const port = await listen(probedServer());
    const drain = () => undefined;
    process.on('SIGTERM', drain);
    onTestFinished(() => void process.off('SIGTERM', drain));
    source = processRequests(clock);
    onTestFinished(() => void vi.unstubAllGlobals());
    await send(port, '/health');
    process.listeners('SIGTERM')[0]!('SIGTERM');
    await send(port, '/health?503');
    expect(probed()).toEqual({ 'probe /health': { ok: 1 } });
  });

  it("include no scrape, no user's URL and no failure that a user has caused", async () => {
    const server = probedServer();
    const port = await listen(server);
    for (const path of ['/metrics', '/health', '/health?429', '/health?503']) await send(port, path);
    await send(port, '/health', { headers: { 'user-agent': 'Prometheus/3.0' } });
    await send(port, '/users/ann', kubelet);
    await send(port, '/users/ann?401', { headers: { ...kubelet.headers, 'x-forwarded-for': '127.0.0.1' } });
    const { socket, closed } = await open(server, port, '/health?hang');
    socket.destroy();
    await closed;
    expect([probed(), counted()]).toEqual([
      { 'probe /health': { ok: 1, '5xx': 1 }, 'probe #2': { ok: 1 } },
      {},
    ]);
  });
});

it('counts probes over HTTP/2, and a reset only if the server has destroyed the stream', async () => {
  const server = createHttp2Server(({ url, socket }, response) => {
    if (url.endsWith('reset')) socket.destroy();
    if (url !== '/hang') response.end();
  });
  const session = connectHttp2(`http://127.0.0.1:${await listen(server)}`);
  const request = (path: string) =>
    session
      .request({ ':path': path })
      .on('error', () => undefined)
      .resume();
  for (const path of ['/health', '/health?reset', '/reset']) await once(request(path), 'close');
  const left = request('/hang');
  await once(server, 'request');
  left.close();
  request('/hang');
  await once(server, 'request');
  session.destroy();
  await expect.poll(() => counted()).toEqual({ '': { reset: 1, overdue: 2 } });
  expect(probed()).toEqual({ 'probe /health': { ok: 1, '5xx': 1 } });
});

describe.each([false, true])('Fastify with http2: %s', (http2) => {
  it('gives the template, also to a request that is rejected before its handler', async () => {
    const app = Fastify({ bodyLimit: 10, ...(http2 && { http2 }) } as object);
    app.post('/users/:id/login', () => 'ok');
    const url = await app.listen({ host: '127.0.0.1', port: 0 });
    const session = http2 ? connectHttp2(url) : undefined;
    onTestFinished(() => (session?.destroy(), app.close()));
    const headers = { 'content-type': 'text/plain' };
    for (const [path, body] of [
      ['/users/ann/login?token=1', 'short'],
      ['/users/bob/login?token=2', 'longer than the limit'],
      ['/users/bob/unknown', 'short'],
    ] as const) {
      if (session === undefined) await (await fetch(url + path, { method: 'POST', headers, body })).text();
      else
        await once(
          session
            .request({ ...headers, ':method': 'POST', ':path': path })
            .end(body)
            .resume(),
          'close',
        );
    }
    await expect
      .poll(() => counted())
      .toEqual({ 'POST /users/:id/login': { ok: 1, '4xx': 1 }, '': { 404: 1 } });
  });
});

it('counts resets, abandoned and overdue streams of HTTP/2, and no gRPC calls', async () => {
  const server = createHttp2Server().on('stream', (stream: ServerHttp2Stream, { ':path': path }) => {
    stream.on('error', () => undefined);
    if (path === '/reset') stream.destroy(new Error('failed'));
    if (path === '/fail') stream.respond({ ':status': 500 }, { endStream: true });
  });
  const session = connectHttp2(`http://127.0.0.1:${await listen(server)}`);
  onTestFinished(() => session.destroy());
  const request = async (path: string, headers = {}) => {
    const stream = session.request({ ':path': path, ...headers }).on('error', () => undefined);
    await once(server, 'stream');
    return stream.resume();
  };
  await request('/fail', { 'content-type': 'application/grpc' });
  await request('/fail');
  await request('/reset');
  (await request('/left')).close(constants.NGHTTP2_CANCEL);
  await request('/hang');
  await expect.poll(() => counted()).toEqual({ '': { '5xx': 1, reset: 1, overdue: 1 } });
  now = 10_000;
  expect(counted()).toEqual({ '': { '5xx': 1, reset: 1, overdue: 2 } });
});

it('counts the streams of an HTTP/2 connection that its client resets as overdue', async () => {
  const server = createHttp2Server().on('stream', (stream) => stream.on('error', () => undefined));
  const port = await listen(server);
  const socket = connect(port, '127.0.0.1');
  const session = connectHttp2('http://shop', { createConnection: () => socket }).on(
    'error',
    () => undefined,
  );
  session.request({ ':path': '/hang' }).on('error', () => undefined);
  await once(server, 'stream');
  socket.resetAndDestroy();
  await expect.poll(() => counted()).toEqual({ '': { overdue: 1 } });
});

it('shares one counter between the clients of a process, until the last has closed', async () => {
  const port = await listen(createServer((_, response) => response.end()));
  const first = processRequests(clock);
  const before = counted(first)['']?.['ok'] ?? 0;
  await send(port, '/');
  const second = processRequests(clock);
  onTestFinished(second.close);
  expect(second.sample('totals').counter).toBe(first.sample('totals').counter);
  first.close();
  first.close();
  await send(port, '/');
  await expect.poll(() => counted(second)['']?.['ok']).toBe(before + 2);
});

it('names the remedy if an unsupported copy of the SDK counts the requests', () => {
  const shared = { source: { sample: vi.fn(), record: vi.fn(), close: vi.fn() }, users: 1 };
  vi.stubGlobal(Symbol.for('@conclave/client/requests'), shared);
  onTestFinished(() => void vi.unstubAllGlobals());
  expect(() => processRequests(clock)).toThrow(/another copy of the SDK .* is too old .*npm ls/);
  expect(shared.users).toBe(1);
});

it('removes secrets from a route, and keeps words that a connection string shares with it', () => {
  const secrets = ['123456:AAbbCCddEEffGG', 'postgres://app:pw@db/orders'].map((text) => ({
    path: 'a',
    text,
  }));
  const routes = ['POST /bot123456:AAbbCCddEEffGG', 'POST /hook/AAbbCCddEEffGG', 'GET /orders/:id'];
  expect(routes.map((route) => redactRoute(route, secrets))).toEqual([
    'POST /bot[secret]',
    'POST /hook/[secret]',
    'GET /orders/:id',
  ]);
});
