import { type ServerResponse } from 'node:http';
import { describe, expect, it, onTestFinished } from 'vitest';
import { type LocalServer, serve } from './local-server.js';
import { type Backend, type Reply, send, startProxy } from './proxy.js';

async function server(respond: (response: ServerResponse) => unknown): Promise<LocalServer> {
  const started = await serve(async (_, response) => void respond(response));
  onTestFinished(() => started.close());
  return started;
}

/** Each backend's process is named by its index. The first `closed` servers close before the request. */
async function requestThrough(servers: readonly LocalServer[], closed = 0): Promise<Reply | undefined> {
  const backends = servers.map(({ url }, index): Backend => ({
    send: (path, options) =>
      send(url + path, options).then((reply) => reply && { ...reply, process: String(index) }),
  }));
  const proxy = await startProxy(() => backends);
  onTestFinished(() => proxy.close());
  for (const each of servers.slice(0, closed)) each.close();
  return send(proxy.url, { method: 'POST' });
}

const healthy = (): Promise<LocalServer> => server((response) => response.end('ok'));

describe("the drill's proxy", () => {
  it('skips a server that has closed', async () => {
    expect(await requestThrough([await healthy(), await healthy()], 1)).toEqual({
      status: 200,
      body: 'ok',
      process: '1',
    });
  });

  it('responds with 503 if all have closed', async () => {
    expect(await requestThrough([await healthy()], 1)).toMatchObject({ status: 503, process: undefined });
  });

  it.each([
    [500, (response: ServerResponse) => response.writeHead(500).end()],
    [502, (response: ServerResponse) => response.destroy()],
  ])('does not hide a %i by a retry', async (status, respond) => {
    expect(await requestThrough([await server(respond), await healthy()])).toMatchObject({
      status,
      process: '0',
    });
  });
});
