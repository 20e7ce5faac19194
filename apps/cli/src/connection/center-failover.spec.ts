import { once } from 'node:events';
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import { type AddressInfo } from 'node:net';
import { CenterClient, requestIdHeader } from '@conclave/center-api';
import { expect, it, onTestFinished } from 'vitest';
import { CenterConnection } from './center-connection.js';

type Handler = (response: ServerResponse, request: IncomingMessage) => void;

const json =
  (body: unknown, status = 200): Handler =>
  (response) =>
    void response.writeHead(status).end(JSON.stringify(body));
const loggedIn = json({ needsLogin: true, user: 'ann', grants: [] });
const unavailable = json({ code: 'unavailable', message: 'no quorum' }, 503);
const silent: Handler = () => undefined;
const patient = { headStartMs: 60_000, silenceMs: 60_000, probeMs: 60_000 };

/** A scripted center, because a real one cannot fail at a chosen request. `ids` are those of its writes. */
async function center(envs: Handler, { session = loggedIn, outcome = silent } = {}) {
  const ids: string[] = [];
  const server = createServer((request, response) => {
    const id = request.headers[requestIdHeader];
    if (typeof id === 'string') ids.push(id);
    (request.url!.endsWith('/session') ? session : request.url!.endsWith('/outcome') ? outcome : envs)(
      response,
      request,
    );
  }).listen(0, '127.0.0.1');
  await once(server, 'listening');
  onTestFinished(() => server.close().closeAllConnections());
  return { url: `http://127.0.0.1:${(server.address() as AddressInfo).port}`, ids };
}

function clientOf(centers: readonly { readonly url: string }[], times: Partial<typeof patient> = {}) {
  const target = { urls: centers.map(({ url }) => url), session: 'token' };
  return new CenterConnection({ tell: () => undefined, userName: 'ann' }, target, { ...patient, ...times })
    .client;
}

it.each([
  ['has no quorum', unavailable],
  ['does not know the session', json({ code: 'login-needed', message: 'authentication required' }, 401)],
])('leaves a center that %s, and uses a new request ID', async (_, failure) => {
  const [first, second] = [await center(failure), await center(json('created'))];
  expect(await clientOf([first, second]).createEnv({ name: 'dev' })).toBe('created');
  expect(new Set([...first.ids, ...second.ids]).size).toBe(2);
});

it('does not repeat a rejected write', async () => {
  const centers = [await center(json({ code: 'conflict', message: 'changed' }, 409)), await center(json({}))];
  await expect(clientOf(centers).createEnv({ name: 'dev' })).rejects.toThrow('changed');
});

it.each([
  ['is frozen', silent],
  ['ignores the session', json({ needsLogin: true, grants: [] })],
])('sends no write to a center that %s', async (_, session) => {
  const [first, second] = [await center(json({}), { session }), await center(json({}))];
  await clientOf([first, second], { headStartMs: 1 }).createEnv({ name: 'dev' });
  expect([first.ids.length, second.ids.length]).toEqual([0, 1]);
});

it.each([
  [{ state: 'succeeded', body: '"first"' }, 'first', 0],
  [{ state: 'not-applied' }, 'second', 1],
])('follows the outcome %j after a center freezes during a write', async (outcome, result, writes) => {
  let session = loggedIn;
  const first = await center(() => (session = silent), { session: (...call) => session(...call) });
  const second = await center(json('second'), { outcome: json(outcome) });
  expect(await clientOf([first, second], { silenceMs: 10 }).createEnv({ name: 'dev' })).toBe(result);
  expect([first.ids.length, second.ids.length]).toEqual([1, writes]);
});

it('names all addresses if none responds', async () => {
  const centers = [await center(silent, { session: silent }), await center(silent, { session: silent })];
  await expect(clientOf(centers, { headStartMs: 1, probeMs: 20 }).envs()).rejects.toThrow(
    centers.map(({ url }) => url).join(', '),
  );
});

it('follows no redirect with a session or an ID token', async () => {
  const { url: location } = await center(json({}));
  const { url } = await center((response) => void response.writeHead(307, { location }).end());
  await expect(clientOf([{ url }]).envs()).rejects.toThrow('HTTP 307');
  await expect(new CenterClient({ url }).sessions.logInPipeline({ idToken: 'x' })).rejects.toThrow(
    'HTTP 307',
  );
});
