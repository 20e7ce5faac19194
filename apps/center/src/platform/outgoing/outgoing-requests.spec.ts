import { once } from 'node:events';
import { createServer } from 'node:http';
import { type AddressInfo, isIP, type LookupFunction } from 'node:net';
import { afterEach, beforeEach, expect, it, onTestFinished } from 'vitest';
import { TunnelProxy } from '../../testing/tunnel-proxy.js';
import { WebhookReceiver } from '../../testing/webhook-receiver.js';
import { OutgoingRequests } from './outgoing-requests.js';
import { isProxied, proxyBypassProblem, type ProxySettings, proxyUrlProblem } from './proxy-settings.js';

// No name is really resolved, and the proxy connects only to the receiver.
let proxy: TunnelProxy;
let receiver: WebhookReceiver;
let port: string;
beforeEach(async () => {
  [proxy, receiver] = await Promise.all([TunnelProxy.start(), WebhookReceiver.start()]);
  port = new URL(receiver.url).port;
});
afterEach(() => [proxy, receiver].forEach((each) => each.close()));

const addresses: Readonly<Record<string, readonly string[] | undefined>> = {
  'hook.test': ['127.0.0.1'],
  'link-local.test': ['127.0.0.1', '169.254.1.1'],
};
const lookup: LookupFunction = (host, _, callback) => {
  const found = addresses[host]?.map((address) => ({ address, family: isIP(address) }));
  callback(found === undefined ? Object.assign(new Error(), { code: 'ENOTFOUND' }) : null, found ?? []);
};

function send(origin: string, settings: Partial<ProxySettings> = {}, signal = new AbortController().signal) {
  const outgoing = new OutgoingRequests({ url: proxy.url, bypass: [], ...settings }, lookup);
  return outgoing.send(new URL(`${origin}:${port}/hook`), { method: 'POST', body: '{}', signal });
}

it('tunnels HTTP to the checked address, and gives its credentials only to the proxy', async () => {
  const { statusCode } = await send('http://hook.test', { url: proxy.url.replace('//', '//ann:p%40ss@') });
  expect(statusCode).toBe(204);
  expect(proxy.requests).toEqual([
    { target: `127.0.0.1:${port}`, authorization: `Basic ${btoa('ann:p@ss')}` },
  ]);
  expect(receiver.messages[0].headers).toEqual({
    host: `hook.test:${port}`,
    connection: 'close',
    'content-length': '2',
  });
});

it('requests no tunnel to a blocked address, or for HTTP to an unchecked one', async () => {
  for (const origin of ['http://link-local.test', 'https://link-local.test'])
    await expect(send(origin)).rejects.toMatchObject({ code: 'blocked-address' });
  await expect(send('http://unknown.test')).rejects.toMatchObject({ code: 'ENOTFOUND' });
  expect(proxy.requests).toEqual([]);
});

it.each([[[]], [['test']]])('checks the address of each request, with the bypass %j', async (bypass) => {
  // Without the check, the unspecified address would reach only the receiver.
  const changing = ['127.0.0.1', '0.0.0.0'];
  const outgoing = new OutgoingRequests({ url: proxy.url, bypass }, (_host, _options, callback) =>
    callback(null, [{ address: changing.shift()!, family: 4 }]),
  );
  const request = { method: 'POST', body: '{}', signal: new AbortController().signal };
  const post = () => outgoing.send(new URL(`http://hook.test:${port}/hook`), request);
  expect((await post()).statusCode).toBe(204);
  await expect(post()).rejects.toMatchObject({ code: 'blocked-address' });
  expect(receiver.messages).toHaveLength(1);
});

it.each([[[]], [['test']]])('accepts an unrequested 100 Continue, with the bypass %j', async (bypass) => {
  const server = createServer((_request, response) => {
    response.writeContinue();
    response.writeHead(204).end();
  });
  onTestFinished(() => void server.close());
  await once(server.listen(0, '127.0.0.1'), 'listening');
  port = String((server.address() as AddressInfo).port);
  expect((await send('http://hook.test', { bypass })).statusCode).toBe(204);
});

it('leaves the name of an HTTPS host to the proxy, and sends nothing without TLS', async () => {
  await expect(send('https://unknown.test')).rejects.toHaveProperty(
    'code',
    expect.stringMatching(/SSL|EPROTO/),
  );
  expect([proxy.requests, receiver.messages]).toEqual([[{ target: `unknown.test:${port}` }], []]);
});

it('reports failures of the proxy, and connects directly only to a bypassed host', async () => {
  const { url } = proxy;
  proxy.status = 407;
  await expect(send('http://hook.test')).rejects.toMatchObject({ code: 'proxy-http-407' });
  const notTls = { url: url.replace('http', 'https') };
  await expect(send('http://hook.test', notTls)).rejects.toThrow(/^proxy-/);
  expect(receiver.messages).toEqual([]);
  expect((await send('http://hook.test', { bypass: ['test'] })).statusCode).toBe(204);
});

it('closes the connection to a silent proxy when the request is aborted', async () => {
  proxy.status = undefined;
  const abort = new AbortController();
  const sent = send('http://hook.test', {}, abort.signal);
  await expect.poll(() => proxy.sockets.size).toBe(1);
  abort.abort(new Error('too late'));
  await expect(sent).rejects.toThrow('too late');
  await expect.poll(() => proxy.sockets.size).toBe(0);
});

it('bypasses whole names and addresses', () => {
  const settings = { url: '', bypass: ['.Example.com', '10.0.0.1', '::1'] };
  const hosts = ['example.com', 'a.example.com', 'notexample.com', '10.0.0.1', '110.0.0.1', '[::1]'];
  expect(hosts.filter((host) => isProxied(settings, new URL(`http://${host}`)))).toEqual([
    'notexample.com',
    '110.0.0.1',
  ]);
});

it('rejects unusable settings without quoting a password', () => {
  for (const url of ['a:hunter@proxy:3128', 'socks5://proxy', 'http://proxy/a.pac', 'http://a:hunter%@proxy'])
    expect(proxyUrlProblem(url)).toMatch(/^(?!.*hunter)./);
  for (const host of ['*', '10.0.0.0/8', 'example.com:443'])
    expect(proxyBypassProblem([host])).toContain(host);
});
