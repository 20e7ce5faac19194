import { once } from 'node:events';
import * as http from 'node:http';
import * as http2 from 'node:http2';
import * as net from 'node:net';
import { beforeEach, expect, it, onTestFinished } from 'vitest';
import { type HttpPorts } from '../base/shared-report.js';
import { observeHttpPorts } from './http-ports.js';

let reports: HttpPorts[];

beforeEach(() => {
  reports = [];
  return observeHttpPorts((ports) => reports.push(ports));
});

async function listen(server: net.Server): Promise<number> {
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => void server.close());
  return (server.address() as net.AddressInfo).port;
}

async function get(port: number, path: string): Promise<void> {
  const [response] = await once(http.get({ host: '127.0.0.1', port, path, agent: false }), 'response');
  await once(response.resume(), 'end');
}

it('reports each change in the use of a port, and no other request', async () => {
  const server = http.createServer((_, response) => response.end());
  const port = await listen(server);
  for (const path of ['/metrics', '/health', '/health', '/orders', '/orders', '/health'])
    await get(port, path);
  await once(server.close(), 'close');
  expect(reports).toEqual([{}, { [port]: 'idle' }, { [port]: 'probes' }, { [port]: 'clients' }, {}]);
});

it('reports the requests of an HTTP/2 server', async () => {
  const port = await listen(http2.createServer((_, response) => response.end()));
  const session = http2.connect(`http://127.0.0.1:${port}`);
  await once(session.request({ ':path': '/orders' }).resume(), 'end');
  session.close();
  expect(reports.at(-1)).toEqual({ [port]: 'clients' });
});

it('leaves out a server that is no HTTP server, and one that cannot listen', async () => {
  const port = await listen(net.createServer());
  await once(http.createServer().listen(port, '127.0.0.1'), 'error');
  expect(reports).toEqual([{}]);
});
