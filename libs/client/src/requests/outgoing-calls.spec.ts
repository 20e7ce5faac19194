import { nodeRuntime } from '@conclave/grpc';
import { errorMonitor, once } from 'node:events';
import { Agent, createServer, request, type RequestListener, type RequestOptions } from 'node:http';
import {
  type AddressInfo,
  connect,
  createServer as createTcpServer,
  type LookupFunction,
  type TcpNetConnectOpts,
} from 'node:net';
import { afterEach, beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest';
import { type RequestSource } from '../base/request-source.js';
import { addressesIn, CallNames } from './call-names.js';
import { observeRequests } from './process-requests.js';

let source: RequestSource;
let values: Map<string, unknown>;
let now: number;
beforeEach(() => {
  [now, values] = [0, new Map()];
  source = observeRequests({ monotonic: () => now });
  source.nameCallsBy(() => [values]);
});
afterEach(() => {
  source.close();
  vi.unstubAllEnvs();
});

const configure = (given: object) => (values = new Map(Object.entries(given)));
const counted = (period: 'totals' | 'recent' = 'totals', from = source) =>
  Object.fromEntries(
    (from.sample(period).calls ?? []).map(([name, [ok, , failed]]) => [name, { ok, failed }]),
  );
const respondWithPath: RequestListener = ({ url }, response) =>
  response.writeHead(Number(url!.slice(1))).end();

async function listen(listener = respondWithPath) {
  const server = createServer(listener);
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => {
    server.close();
    server.closeAllConnections();
  });
  return (server.address() as AddressInfo).port;
}

async function closedPort() {
  const server = createTcpServer();
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const { port } = server.address() as AddressInfo;
  await once(server.close(), 'close');
  return port;
}

const httpCall = (url: string, options?: RequestOptions) =>
  new Promise((resolve) =>
    request(url, { agent: false, ...options }, (response) => response.on('error', () => undefined).resume())
      .on('error', () => undefined)
      .on('close', resolve)
      .end(),
  );

const clients = {
  fetch: (url: string) =>
    fetch(url)
      .then((response) => response.text())
      .catch(() => undefined),
  http: httpCall,
};

const connectTo = (options: TcpNetConnectOpts) =>
  new Promise((resolve) => {
    const socket = connect(options, () => socket.destroy());
    socket.on('error', () => undefined).on('close', resolve);
  });

describe.each(Object.entries(clients))('outgoing calls with %s', (_, call) => {
  it('count once each, and fail with a 4xx response, a 5xx response or no connection', async () => {
    const [url, closed] = [`http://127.0.0.1:${await listen()}`, `http://127.0.0.1:${await closedPort()}`];
    configure({ PAYMENT_URL: `${url}/v2`, MAIL_URL: closed });
    for (const status of [200, 204, 304, 404, 401, 503]) await call(`${url}/${status}`);
    await call(closed);
    expect(counted()).toEqual({
      'call PAYMENT_URL': { ok: 3, failed: 3 },
      'call MAIL_URL': { ok: 0, failed: 1 },
    });
  });

  it('count by the final status, also after early hints and if the body breaks off', async () => {
    const port = await listen(({ socket }, response) => {
      response.writeEarlyHints({ link: '</a.css>; rel=preload' });
      response.writeHead(500, { 'content-length': 10 }).write('part', () => socket.destroy());
    });
    await call(`http://127.0.0.1:${port}`);
    expect(counted()).toEqual({ 'call (other)': { ok: 0, failed: 1 } });
  });

  it('keep their name when the address changes, and report no address', async () => {
    const [first, second] = [`http://127.0.0.1:${await listen()}`, `http://127.0.0.1:${await listen()}`];
    configure({ 'payment.url': first });
    await call(`${first}/200`);
    configure({ 'payment.url': second });
    await call(`${second}/404`);
    expect(counted()).toEqual({ 'call payment.url': { ok: 1, failed: 1 } });
    expect(JSON.stringify(source.sample('recent'))).not.toContain('127.0.0.1');
  });
});

describe('outgoing calls', () => {
  it('count an upload once, although its connection opens before the request ends', async () => {
    const port = await listen((incoming, response) => incoming.resume().on('end', () => response.end()));
    const upload = request({ host: '127.0.0.1', port, method: 'POST', agent: false });
    const [socket] = await once(upload, 'socket');
    await once(socket, 'connect');
    await once(upload.end('file'), 'response');
    expect(counted()).toEqual({ 'call (other)': { ok: 1, failed: 0 } });
  });

  it.each<[string, RequestOptions]>([
    ['that a reverse proxy has forwarded', { headers: { host: 'shop.example' } }],
    ['that is absent', { setHost: false }],
  ])('are named by their destination, and not by a Host header %s', async (_, options) => {
    const [url, closed] = [`http://127.0.0.1:${await listen()}`, `http://127.0.0.1:${await closedPort()}`];
    configure({ PUBLIC_URL: 'http://shop.example', ORDERS_URL: url, SEARCH_URL: closed });
    for (const each of [`${url}/500`, closed]) await httpCall(each, options);
    expect(counted()).toEqual({
      'call ORDERS_URL': { ok: 0, failed: 1 },
      'call SEARCH_URL': { ok: 0, failed: 1 },
    });
  });

  it('count a request once if it is aborted before it has its connection', async () => {
    const port = await listen();
    const agent = new Agent({ keepAlive: true });
    onTestFinished(() => agent.destroy());
    const aborted = request({ host: '127.0.0.1', port, agent });
    const [socket] = Object.values(agent.sockets).flat();
    const settled = new Promise((resolve) => socket!.on('connect', resolve).on('close', resolve));
    await Promise.all([once(aborted.destroy(), 'error'), settled]);
    expect(counted()).toEqual({ 'call (other)': { ok: 0, failed: 1 } });
  });

  it('are named by their target if they pass through a forward proxy', async () => {
    const proxy = `http://127.0.0.1:${await listen((_, response) => response.end())}`;
    configure({ HTTP_PROXY: proxy, PAYMENT_URL: 'http://pay.example' });
    await httpCall(proxy, { path: 'http://pay.example/charges', headers: { host: 'pay.example' } });
    expect(counted()).toEqual({ 'call PAYMENT_URL': { ok: 1, failed: 0 } });
  });

  it('include a TCP connection that opens together with an HTTPS fetch', async () => {
    const [payment, mail] = [await closedPort(), await closedPort()];
    configure({ PAYMENT_URL: `https://127.0.0.1:${payment}`, SMTP_HOST: '127.0.0.1', SMTP_PORT: mail });
    await Promise.all([
      clients.fetch(`https://127.0.0.1:${payment}`),
      connectTo({ host: '127.0.0.1', port: mail }),
    ]);
    expect(counted()).toEqual({
      'call PAYMENT_URL': { ok: 0, failed: 1 },
      'call SMTP_HOST': { ok: 0, failed: 1 },
    });
  });

  it('include other TCP connections, by the name that was looked up', async () => {
    const [port, closed] = [await listen(), await closedPort()];
    const lookup: LookupFunction = (host, _, done) =>
      host === 'mail.test'
        ? done(null, [{ address: '127.0.0.1', family: 4 }])
        : done(new Error('not found'), []);
    configure({ SMTP_HOST: 'mail.test', REDIS_URL: 'redis://cache.test:6379' });
    await connectTo({ host: 'mail.test', port, lookup });
    await connectTo({ host: 'mail.test', port: closed, lookup });
    await connectTo({ host: 'cache.test', port: 6379, lookup });
    await connectTo({ host: '127.0.0.1', port });
    expect(counted()).toEqual({
      'call SMTP_HOST': { ok: 1, failed: 1 },
      'call REDIS_URL': { ok: 0, failed: 1 },
      'call (other)': { ok: 1, failed: 0 },
    });
  });

  it('are named by their port if a library has resolved the name itself, and only one host has that port', async () => {
    const [port, closed] = [await listen(), await closedPort()];
    const nodes = { A_URL: `redis://a.test:${port}`, B_URL: `redis://b.test:${port}` };
    configure({ SMTP_HOST: 'mail.test', SMTP_PORT: closed, ...nodes });
    for (const each of [closed, port]) await connectTo({ host: '127.0.0.1', port: each });
    await clients.fetch(`http://127.0.0.1:${closed}`);
    expect(counted()).toEqual({
      'call SMTP_HOST': { ok: 0, failed: 1 },
      'call (other)': { ok: 1, failed: 1 },
    });
  });

  it('add no error listener to a socket, and leave no listener once it has connected', async () => {
    const port = await listen();
    const listenersAfterConnecting = async () => {
      const socket = connect(port, '127.0.0.1');
      expect(socket.listenerCount('error') + socket.listenerCount(errorMonitor)).toBe(0);
      await once(socket, 'connect');
      const listeners = socket.eventNames().map((event) => [event, socket.listenerCount(event)]);
      socket.destroy();
      return listeners;
    };
    const observed = await listenersAfterConnecting();
    source.close();
    expect(observed).toEqual(await listenersAfterConnecting());
  });

  it("leave out Conclave's own connections", async () => {
    const server = createTcpServer((socket) => socket.on('error', () => undefined).resume());
    await once(server.listen(0, '127.0.0.1'), 'listening');
    onTestFinished(() => void server.close());
    const { port } = server.address() as AddressInfo;
    const pipe = nodeRuntime.connect({ host: '127.0.0.1', port });
    await once(server, 'connection');
    await connectTo({ host: '127.0.0.1', port });
    pipe.destroy();
    expect(counted()).toEqual({ 'call (other)': { ok: 1, failed: 0 } });
  });

  it('count neither as requests nor as other work', async () => {
    await connectTo({ host: '127.0.0.1', port: await closedPort() });
    const { calls, ...others } = source.sample('recent');
    expect(calls).toHaveLength(1);
    expect(others).toMatchObject({ routes: [], work: [], latest: calls });
  });

  it('are left out of the baseline if their errors ended with an undone value', async () => {
    const [port, closed] = [await listen(), await closedPort()];
    for (const current of [port, closed, port]) {
      configure({ SMTP_HOST: '127.0.0.1', SMTP_PORT: current });
      source.noteChange();
      for (let second = 0; second < 12; second++, now += 1_000)
        await connectTo({ host: '127.0.0.1', port: current });
    }
    expect(counted()).toEqual({ 'call SMTP_HOST': { ok: 24, failed: 12 } });
    expect(counted('recent')['call SMTP_HOST']).toMatchObject({ failed: 0 });
  });

  it('are named by the variables that conclave run may set', async () => {
    const [port, other] = [await listen(), await listen()];
    const restartRules = { paths: [], variables: { prefix: 'SHOP_' } };
    vi.stubEnv('CONCLAVE_RUN_INSTANCE', JSON.stringify({ restartRules }));
    vi.stubEnv('SHOP_PAYMENT_URL', `http://127.0.0.1:${port}`);
    vi.stubEnv('TRACING_URL', `http://127.0.0.1:${other}`);
    const wrapped = observeRequests({ monotonic: () => 0 });
    onTestFinished(wrapped.close);
    for (const each of [port, other]) await clients.fetch(`http://127.0.0.1:${each}/200`);
    expect(Object.keys(counted('totals', wrapped))).toEqual(['call (other)', 'call SHOP_PAYMENT_URL']);
  });
});

describe('the name of a call', () => {
  const config = {
    API_URL: 'https://API.example/v1',
    BROKERS: ['one.example:9092', 'two.example:9092'],
    DB_HOST: 'localhost',
    DB_PORT: '5432',
    'mail.host': 'localhost',
    'mail.port': 25,
    MONGO_URL: 'mongodb://user:p@ss@a.example:27017,b.example/shop?x=1',
    NODES: 'http://n1.example:9200, http://n2.example:9200',
    SEARCH_URL: 'http://localhost:7700',
    V6_URL: 'http://[::1]:8080',
    Z_API_URL: 'https://api.example/v2',
  };
  it.each([
    ['api.example', 443, 'API_URL'],
    ['api.example', 8443, undefined],
    ['api.example', undefined, 'API_URL'],
    ['two.example', 9092, 'BROKERS'],
    ['localhost', 5432, 'DB_HOST'],
    ['localhost', 25, 'mail.host'],
    ['localhost', 7700, 'SEARCH_URL'],
    ['localhost', 4318, undefined],
    ['a.example', 27017, 'MONGO_URL'],
    ['b.example', 27018, 'MONGO_URL'],
    ['n2.example', 9200, 'NODES'],
    ['::1', 8080, 'V6_URL'],
    ['example', 443, undefined],
  ])('to %s, port %s, is %s', (host, port, key) => {
    const names = new CallNames();
    names.add(() => [new Map(Object.entries(config))]);
    expect(names.keyOf({ host, port })).toBe(key);
  });

  it('is not taken from prose, numbers or long documents', () => {
    expect(['see http://a.example', 80, null, 'a'.repeat(3_000)].flatMap(addressesIn)).toEqual([]);
  });
});
