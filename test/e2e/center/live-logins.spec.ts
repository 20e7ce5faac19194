import { once } from 'node:events';
import { CenterClient } from '@conclave/center-api';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { WebSocket } from 'ws';
import { CenterFixture } from './center-fixture.js';

const password = 'a-password-for-everybody';
const role = 'config:viewer:prod/shop/*';
const author = { kind: 'person', name: 'Root' } as const;
const users = ['stays', 'stays-basic', 'logout', 'password', 'password-basic', 'role', 'removed'];

describe('a live connection', () => {
  let fixture: CenterFixture;
  let token = '';

  async function auth(path: string, body: object) {
    const response = await fetch(`${fixture.url}/v3/auth/${path}`, {
      method: 'POST',
      headers: token === '' ? {} : { authorization: token },
      body: JSON.stringify(body),
    });
    expect(response.status).toBe(200);
    return (await response.json()) as { token: string };
  }

  beforeAll(async () => {
    fixture = await CenterFixture.start('conclave');
    await auth('role/add', { name: role });
    for (const name of ['root', ...users]) {
      await auth('user/add', { name, password });
      await auth('user/grant', { user: name, role: name === 'root' ? name : role });
    }
    await auth('enable', {});
    ({ token } = await auth('authenticate', { name: 'root', password }));
  });
  afterAll(() => fixture.end());

  function session(method: string, headers: object, body: object) {
    const json = { 'content-type': 'application/json', 'conclave-author': 'person somebody' };
    return fetch(`${fixture.url}/api/v1/session`, {
      method,
      headers: { ...json, ...headers },
      body: JSON.stringify(body),
    });
  }

  async function connect(name: string) {
    const headers = name.endsWith('basic')
      ? { authorization: `Basic ${btoa(`${name}:${password}`)}` }
      : { cookie: (await session('POST', {}, { name, password })).headers.get('set-cookie')!.split(';')[0]! };
    const socket = new WebSocket(`${fixture.url.replace('http', 'ws')}/api/v1/live?env=prod`, { headers });
    const events: unknown[] = [];
    socket.on('message', (text: Buffer) => events.push(JSON.parse(text.toString())));
    await once(socket, 'open');
    return { socket, headers, events, closed: once(socket, 'close') };
  }

  it('closes when its login ends, and the others hear only of their own apps', async () => {
    const open = new Map<string, Awaited<ReturnType<typeof connect>>>();
    for (const name of users) open.set(name, await connect(name));
    await session('DELETE', open.get('logout')!.headers, {});
    for (const name of ['password', 'password-basic'])
      await auth('user/changepw', { name, password: 'another' });
    await auth('user/revoke', { name: 'role', role });
    await auth('user/delete', { name: 'removed' });
    await Promise.all(users.slice(2).map((name) => open.get(name)!.closed));

    const root = new CenterClient({ url: fixture.url, author, user: { name: 'root', password } });
    await root.createApp({ name: 'bank' });
    await root.createNamespace('bank', { name: 'main' });
    await root.createApp({ name: 'shop' });
    for (const name of users.slice(0, 2)) {
      const { socket, events } = open.get(name)!;
      await expect.poll(() => events.length).toBeGreaterThan(0);
      // The pong follows every event that the center has sent so far.
      socket.ping();
      await once(socket, 'pong');
      expect(events).toEqual([{ kind: 'names' }]);
      socket.close();
    }
  });
});
