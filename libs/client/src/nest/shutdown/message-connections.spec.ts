import { once } from 'node:events';
import { type AddressInfo, connect, createServer } from 'node:net';
import { expect, it, onTestFinished } from 'vitest';
import { NestWorld } from '../methods/testing/nest-world.js';

it.each([
  ['SIGTERM', false],
  [undefined, true],
])(
  'after a shutdown with the signal %s, a connection of the TCP transport is open: %s',
  async (signal, isOpen) => {
    const server = createServer();
    // The shape of a microservice in Nest 10.
    const app = Object.assign(await new NestWorld().compile({}), { server: { server } });
    await app.init();
    await once(server.listen(0, '127.0.0.1'), 'listening');
    const sender = connect((server.address() as AddressInfo).port, '127.0.0.1');
    onTestFinished(() => void sender.destroy());
    const accepted: unknown[] = await once(server, 'connection');
    server.close();
    await app.close(signal);
    expect(accepted[0]).toHaveProperty('writable', isOpen);
  },
);
