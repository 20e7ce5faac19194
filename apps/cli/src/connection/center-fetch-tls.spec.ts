import { once } from 'node:events';
import { type AddressInfo, createServer, type Socket } from 'node:net';
import { CenterClient } from '@conclave/center-api';
import { expect, it, onTestFinished } from 'vitest';
import { directFetch } from './center-fetch.js';

const never = 3_600_000;

/** @param onHello receives the connection after the client's first handshake message. */
async function listen(onHello: (socket: Socket) => void): Promise<string> {
  const server = createServer((socket) =>
    socket.on('error', () => undefined).once('data', () => onHello(socket)),
  );
  onTestFinished(() => void server.close());
  await once(server.listen(0, '127.0.0.1'), 'listening');
  return `https://127.0.0.1:${(server.address() as AddressInfo).port}`;
}

it.each([
  ['hangs', (): void => undefined, 50],
  ['is reset', (socket: Socket): void => void socket.resetAndDestroy(), never],
])('reports that nothing was sent when the handshake %s', async (_, onHello, connectMs) => {
  const fetch = directFetch({}, { connectMs, idleMs: never });
  const center = new CenterClient({ url: await listen(onHello), fetch });
  await expect(center.createEnv({ name: 'prod' })).rejects.toMatchObject({ code: 'unavailable' });
});

it('ends with its signal', async () => {
  const controller = new AbortController();
  const url = await listen(() => controller.abort());
  const fetch = directFetch({}, { connectMs: never, idleMs: never });
  await expect(fetch(url, { signal: controller.signal })).rejects.toMatchObject({
    cause: { name: 'AbortError' },
  });
});
