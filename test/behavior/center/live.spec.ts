import { once } from 'node:events';
import { describe, expect, it } from 'vitest';
import { WebSocket } from 'ws';
import { runCommand } from '../../e2e/server/command.js';
import { hasProgram } from '../../members/member-process.js';
import { useFixture } from '../behavior-fixture.js';

describe('the live events of the config center', () => {
  const fixture = useFixture();

  const open = (path: string, headers: Record<string, string> = {}): WebSocket =>
    new WebSocket(`${fixture.url.replace('http', 'ws')}${path}`, { headers });

  it('come through the port of the member, and name what changed without its value', async () => {
    const socket = open('/api/v1/live?env=dev');
    await once(socket, 'open');
    const told: string[] = [];
    socket.on('message', (text: Buffer) => told.push(text.toString()));
    await fixture.config('set', 'shop/billing', 'key=valuable', '--create');
    await expect.poll(() => told.join()).toContain('"draft"');
    expect(told.map((text) => JSON.parse(text) as unknown)).toContainEqual({
      kind: 'draft',
      app: 'shop',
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
