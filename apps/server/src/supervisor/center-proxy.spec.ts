import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { createServer, type RequestListener, type Server } from 'node:http';
import { type AddressInfo, connect } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { type Failure } from '@conclave/center-api';
import { expect, it, onTestFinished } from 'vitest';
import { CenterProxy } from './center-proxy.js';

function closeLater(server: Server): Server {
  onTestFinished(() => server.close().closeAllConnections());
  return server;
}

/** @param handle the center. Without one, nothing listens on its socket. */
async function proxied(handle?: RequestListener, ready = (path: string) => Promise.resolve(path)) {
  const folder = mkdtempSync(join(tmpdir(), 'conclave-proxy-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const path = join(folder, 'center.sock');
  if (handle !== undefined) await once(closeLater(createServer(handle)).listen(path), 'listening');
  const proxy = new CenterProxy({ ready: () => ready(path) });
  const front = closeLater(createServer((request, response) => proxy.forward(request, response)));
  await once(front.listen(0, '127.0.0.1'), 'listening');
  const { port } = front.address() as AddressInfo;
  const send = async (
    method: string,
    route = '/api/v1/releases',
  ): Promise<Partial<Failure> & { status: number }> => {
    const url = `http://127.0.0.1:${port}${route}`;
    const response = await fetch(url, { method, body: ['GET', 'HEAD'].includes(method) ? null : '{}' });
    return { status: response.status, ...(JSON.parse((await response.text()) || '{}') as object) };
  };
  return { proxy, port, send };
}

const dying: RequestListener = (request) => request.socket.destroy();
const unavailable = { status: 503, code: 'unavailable' };
const unknownOutcome = { status: 502, code: 'unknown-outcome' };

it('forwards all chunks of a response that arrives at once', async () => {
  const { send } = await proxied((_, response) => {
    response.write('{"message":');
    response.end('"whole"}');
  });
  expect(await send('GET')).toEqual({ status: 200, message: 'whole' });
});

it('forwards all chunks of a request that arrives at once', async () => {
  const { port } = await proxied(
    (request, response) => void text(request).then((body) => response.end(body)),
  );
  const socket = connect(port, '127.0.0.1');
  const head = 'POST /api HTTP/1.1\r\nhost: a\r\nconnection: close\r\ntransfer-encoding: chunked\r\n\r\n';
  socket.write(`${head}3\r\none\r\n3\r\ntwo\r\n0\r\n\r\n`);
  expect(await text(socket)).toMatch(/\r\n\r\nonetwo$/);
});

it('reuses its connection to the center', async () => {
  const connections = new Set();
  const { send } = await proxied((request, response) => {
    connections.add(request.socket);
    response.end('{}');
  });
  for (const method of ['GET', 'POST', 'GET']) await send(method);
  expect(connections.size).toBe(1);
});

it.each(['POST', 'PUT', 'PATCH', 'DELETE'])('reports an unknown outcome for a sent %s', async (method) => {
  const { send } = await proxied(dying);
  const failure = await send(method);
  expect(failure).toMatchObject(unknownOutcome);
  expect(failure.message).toMatch(/outcome is unknown.*before you retry/);
});

it('reports an unknown outcome on a reused connection', async () => {
  const used = new Set<unknown>();
  const { send } = await proxied((request, response) => {
    if (used.has(request.socket)) return dying(request, response);
    used.add(request.socket);
    response.end();
  });
  expect(await send('POST')).toEqual({ status: 200 });
  expect(await send('POST')).toMatchObject(unknownOutcome);
});

it.each(['GET', 'HEAD'])('reports a lost %s as unavailable', async (method) => {
  const { send } = await proxied(dying);
  expect(await send(method)).toMatchObject({ status: 503 });
});

it('reports a write as unavailable if the connection fails', async () => {
  const { send } = await proxied();
  expect(await send('POST')).toMatchObject(unavailable);
});

it('reports a write as unavailable if the center does not start', async () => {
  const { send } = await proxied(dying, () => Promise.reject(new Error('exit code 1')));
  expect(await send('POST')).toMatchObject(unavailable);
});

it('fails waiting requests when it disconnects from a center that hangs', async () => {
  let received = 0;
  const { proxy, send } = await proxied(() => received++);
  const waiting = Promise.all([send('GET'), send('POST')]);
  await expect.poll(() => received).toBe(2);
  proxy.disconnect();
  expect(await waiting).toMatchObject([unavailable, unknownOutcome]);
});

it('serves only the Cluster page while its member is out of service', async () => {
  const { proxy, send } = await proxied((_, response) => response.end());
  proxy.outOfServiceText = () => 'member b is out of service';
  for (const method of ['GET', 'POST'])
    expect(await send(method)).toEqual({
      ...unavailable,
      message: 'member b is out of service; nothing was changed; use another member',
    });
  for (const path of ['/console/-/cluster', '/api/v1/session', '/api/v1/cluster/metrics'])
    expect(await send('GET', path)).toEqual({ status: 200 });
  expect(await send('POST', '/api/v1/session')).toMatchObject(unavailable);
});
