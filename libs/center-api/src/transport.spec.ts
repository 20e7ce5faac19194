import { once } from 'node:events';
import { createServer as createHttpServer } from 'node:http';
import { type AddressInfo, createServer, type Socket } from 'node:net';
import { describe, expect, it, onTestFinished } from 'vitest';
import { CenterClient } from './center-client.js';
import { type CenterError } from './failure.js';

const billing = { env: 'prod', app: 'shop', namespace: 'billing' };

/** The codes of a write, and of requests that change nothing. */
async function codesOf(center: CenterClient) {
  const [write, ...harmless] = await Promise.all(
    [
      center.rollback(billing),
      center.envs(),
      center.rollback({ ...billing, dryRun: true }),
      center.rollouts.preview({ env: 'prod', documents: [], plan: { steps: [] } }),
      center.logIn({ name: 'ann', password: 'secret' }),
      center.requestOutcome('an-id'),
    ].map((call) => call.then(String, (error: CenterError) => error.code)),
  );
  return [write, ...new Set(harmless)];
}

async function listen(respond: (socket: Socket) => void) {
  const server = createServer((socket) =>
    socket.on('error', () => undefined).once('data', () => respond(socket)),
  );
  onTestFinished(() => void server.close());
  await once(server.listen(0, '127.0.0.1'), 'listening');
  return { server, address: `127.0.0.1:${(server.address() as AddressInfo).port}` };
}

const failing = (error: Error) => new CenterClient({ url: '', fetch: () => Promise.reject(error) });
const reply = (status: number, body: string) => `HTTP/1.1 ${status} X\r\nconnection: close\r\n\r\n${body}`;

describe('only a write has an unknown outcome', () => {
  it.each([
    ['a closed connection', ''],
    ['a body that is shorter than its length', 'HTTP/1.1 200 OK\r\ncontent-length: 9\r\n\r\n{'],
    ['a truncated body without a length', reply(200, '{"env":"pr')],
    ["a proxy's error page", reply(504, '<html>')],
    ["a gateway's JSON error", reply(502, '{"code":"BAD_GATEWAY","message":"no upstream"}')],
    ["the member's report of a crashed center", reply(502, '{"code":"unknown-outcome","message":"crashed"}')],
  ])('after %s', async (_, text) => {
    const { address } = await listen((socket) => socket.end(text));
    expect(await codesOf(new CenterClient({ url: `http://${address}` }))).toEqual([
      'unknown-outcome',
      'unavailable',
    ]);
  });

  it('after a network error in a browser', async () => {
    const center = failing(new TypeError('Failed to fetch'));
    expect(await codesOf(center)).toEqual(['unknown-outcome', 'unavailable']);
    await expect(center.rollback(billing)).rejects.toThrow(/check whether the change was applied/);
  });
});

it('omits the credentials and the query of its URL from an error', async () => {
  const url = 'conclave://shop:hunter2@127.0.0.1:1/prod/shop?key=hunter2';
  const center = new CenterClient({ url, fetch: () => Promise.reject(new Error('unknown scheme')) });
  await expect(center.envs()).rejects.toThrow('at conclave://127.0.0.1:1/prod/shop cannot be reached');
});

describe('a write is unavailable', () => {
  const allUnavailable = ['unavailable', 'unavailable'];

  it('when the connection is refused', async () => {
    const { server, address } = await listen(() => undefined);
    await once(server.close(), 'close');
    expect(await codesOf(new CenterClient({ url: `http://${address}` }))).toEqual(allUnavailable);
  });

  it.each(['', reply(400, '')])('when the TLS handshake ends with %j', async (text) => {
    const { address } = await listen((socket) => socket.end(text));
    expect(await codesOf(new CenterClient({ url: `https://${address}` }))).toEqual(allUnavailable);
  });

  it.each([
    Object.assign(new Error('no such host'), { code: 'ENOTFOUND' }),
    Object.assign(new Error('self-signed'), { code: 'DEPTH_ZERO_SELF_SIGNED_CERT' }),
    new AggregateError([Object.assign(new Error(), { code: 'ETIMEDOUT', syscall: 'connect' })], 'no address'),
  ])('after the cause %s', async (cause) => {
    expect(await codesOf(failing(new TypeError('fetch failed', { cause })))).toEqual(allUnavailable);
  });

  it('when the center says so', async () => {
    const { address } = await listen((socket) =>
      socket.end(reply(503, '{"code":"unavailable","message":"no quorum"}')),
    );
    expect(await codesOf(new CenterClient({ url: `http://${address}` }))).toEqual(allUnavailable);
  });
});

describe('a write that a proxy redirects', () => {
  /** The client of a center that has moved, and the methods that have reached that center. */
  async function redirectedWith(status: number): Promise<{ center: CenterClient; methods: unknown[] }> {
    const methods: unknown[] = [];
    const server = createHttpServer(({ url, method }, response) => {
      if (url !== '/moved') return void response.writeHead(status, { location: '/moved' }).end();
      methods.push(method);
      response.end('{}');
    });
    onTestFinished(() => server.close().closeAllConnections());
    await once(server.listen(0, '127.0.0.1'), 'listening');
    return {
      center: new CenterClient({ url: `http://127.0.0.1:${(server.address() as AddressInfo).port}` }),
      methods,
    };
  }

  it.each([301, 302, 303])('fails as a POST after %i, which would turn it into a read', async (status) => {
    const { center, methods } = await redirectedWith(status);
    await expect(center.createApp({ name: 'shop' })).rejects.toMatchObject({ reason: 'not-a-center' });
    await center.apps();
    expect(methods).toEqual(['GET']);
  });

  it.each([307, 308])('arrives once as a POST after %i', async (status) => {
    const { center, methods } = await redirectedWith(status);
    await center.createApp({ name: 'shop' });
    expect(methods).toEqual(['POST']);
  });

  describe.each([
    { method: 'PUT', write: (center: CenterClient) => center.decideLink(billing, 'pay', 'rejected') },
    { method: 'PATCH', write: (center: CenterClient) => center.editDraft(billing, { set: { retries: 3 } }) },
    { method: 'DELETE', write: (center: CenterClient) => center.deleteAppToken('shop') },
  ])('with the method $method', ({ method, write }) => {
    it('fails after 303, which would turn it into a read', async () => {
      const { center, methods } = await redirectedWith(303);
      await expect(write(center)).rejects.toMatchObject({ reason: 'not-a-center' });
      expect(methods).toEqual([]);
    });

    it.each([301, 302, 307, 308])('arrives once after %i', async (status) => {
      const { center, methods } = await redirectedWith(status);
      await write(center);
      expect(methods).toEqual([method]);
    });
  });
});
