import { once } from 'node:events';
import { beforeAll, describe, expect, it } from 'vitest';
import { WebSocket } from 'ws';
import { runCommand } from '../../e2e/server/command.js';
import { hasProgram } from '../../members/member-process.js';
import { password, useFixture } from '../behavior-fixture.js';

const role = 'config:viewer:prod/shop/*';
const users = ['stays', 'stays-basic', 'logout', 'password', 'password-basic', 'role', 'removed'];

const fixture = useFixture();

describe('the live events of the config center', () => {
  const open = (path: string, headers: Record<string, string> = {}): WebSocket =>
    new WebSocket(`${fixture.url.replace('http', 'ws')}${path}`, { headers });

  it('come through the port of the member, and name what changed without its value', async () => {
    const socket = open('/api/v1/live?env=dev');
    await once(socket, 'open');
    const told: string[] = [];
    socket.on('message', (text: Buffer) => told.push(text.toString()));
    await fixture.config('set', 'mail/billing', 'key=valuable', '--create');
    await expect.poll(() => told.join()).toContain('"draft"');
    expect(told.map((text) => JSON.parse(text) as unknown)).toContainEqual({
      kind: 'draft',
      app: 'mail',
      namespace: 'billing',
    });
    expect(told.join()).not.toContain('valuable');
    socket.close();
  });

  it('are refused to pages of other addresses', async () => {
    const socket = open('/api/v1/live?env=dev', { origin: 'http://127.0.0.1:1' });
    await expect(once(socket, 'open')).rejects.toThrow(/403/);
  });

  it.skipIf(!hasProgram('curl'))(
    'do not hinder clients that offer HTTP/2 over a plain connection',
    async () => {
      const { stdout } = await runCommand('curl', ['-s', '--http2', `${fixture.url}/version`]);
      expect(stdout.toString()).toMatch(/etcdserver/);
    },
  );
});

describe('a live connection', () => {
  beforeAll(() => fixture.enableAuthentication(Object.fromEntries(users.map((name) => [name, [role]]))));
  const asRoot = `--user root:${password}`;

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
      await fixture.cli(`user passwd ${name} ${asRoot}`, { input: 'another' });
    await fixture.run(`user revoke-role role ${role} ${asRoot}`);
    await fixture.run(`user delete removed ${asRoot}`);
    await Promise.all(users.slice(2).map((name) => open.get(name)!.closed));

    const root = fixture.as('root');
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
