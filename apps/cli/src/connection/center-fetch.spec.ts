import { once } from 'node:events';
import { createServer, type RequestListener } from 'node:http';
import { type AddressInfo } from 'node:net';
import { text } from 'node:stream/consumers';
import { gzipSync } from 'node:zlib';
import { CenterClient } from '@conclave/center-api';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { defaultFetch, directFetch } from './center-fetch.js';

// The test runner's globals have a dispatcher, for which `defaultFetch` would return the built-in fetch.
const send = defaultFetch({});

async function listen(listener: RequestListener): Promise<string> {
  const server = createServer(listener);
  onTestFinished(() => server.close().closeAllConnections());
  await once(server.listen(0, '127.0.0.1'), 'listening');
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
}

it('uses the built-in fetch only with a dispatcher or a proxy setting', () => {
  onTestFinished(() => void vi.unstubAllEnvs());
  expect(defaultFetch({})).not.toBe(fetch);
  expect(defaultFetch({ [Symbol.for('undici.globalDispatcher.1')]: {} })).toBe(fetch);
  vi.stubEnv('NODE_USE_ENV_PROXY', '1');
  expect(defaultFetch({})).toBe(fetch);
});

describe.each([
  ['the built-in fetch', fetch],
  ['its replacement', send],
])('%s', (_, request) => {
  it.each([
    ['gzip', gzipSync],
    ['identity', (plain: string): Buffer => Buffer.from(plain)],
  ])('decodes a chunked %s response', async (encoding, compress) => {
    const bytes = compress('\uFEFFgrüße');
    const url = await listen((_request, response) => {
      response.setHeader('content-encoding', encoding).write(bytes.subarray(0, 6));
      response.end(bytes.subarray(6));
    });
    expect(await (await request(url)).text()).toBe('grüße');
  });

  it.each([
    [307, 'same', 'POST secret ü'],
    [308, 'other', 'POST undefined ü'],
    [302, 'same', 'GET secret '],
    [303, 'other', 'GET undefined '],
  ])('follows a %i redirect to the %s origin', async (status, origin, expected) => {
    let other = '';
    const listener: RequestListener = (incoming, response) => {
      const { url, method, headers } = incoming;
      if (url === '/') response.writeHead(status, { location: `${other}/moved` }).end();
      else void text(incoming).then((body) => response.end(`${method} ${headers.authorization} ${body}`));
    };
    if (origin === 'other') other = await listen(listener);
    const url = await listen(listener);
    const init = { method: 'POST', headers: { authorization: 'secret' }, body: 'ü' };
    expect(await (await request(url, init)).text()).toBe(expected);
    expect(await request(url, { ...init, redirect: 'manual' })).toMatchObject({ status, ok: false });
  });

  it('follows the redirect of a read, but never turns a write into one', async () => {
    const requests: string[] = [];
    const url = await listen(({ method, url: path }, response) => {
      requests.push(`${method} ${path}`);
      if (path === '/moved') response.end('[]');
      else response.writeHead(302, { location: '/moved' }).end();
    });
    const center = new CenterClient({ url, fetch: request });
    await expect(center.createEnv({ name: 'prod' })).rejects.toThrow('use the URL to which it redirects');
    expect(requests).toEqual(['POST /api/v1/envs']);
    expect(await center.envs()).toEqual([]);
  });

  it('distinguishes an unsent write from a lost response', async () => {
    const write = (url: string): Promise<unknown> =>
      new CenterClient({ url, fetch: request }).createEnv({ name: 'prod' });
    const url = await listen((_request, response) => response.write('{', () => response.destroy()));
    await expect(write(url)).rejects.toMatchObject({ code: 'unknown-outcome' });
    for (const unusable of [url.replace('//', '//a:b@'), url.replace('http', 'ftp'), 'http://['])
      await expect(write(unusable)).rejects.toMatchObject({ code: 'unavailable' });
  });
});

it('reuses its connection', async () => {
  const url = await listen(({ socket }, response) => response.end(String(socket.remotePort)));
  expect(await (await send(url)).text()).toBe(await (await send(url)).text());
});

it('fails a request whose server is silent', async () => {
  const request = directFetch({}, { connectMs: 3_600_000, idleMs: 20 });
  await expect(request(await listen(() => undefined))).rejects.toThrow();
});
