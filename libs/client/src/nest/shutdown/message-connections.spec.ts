import { once } from 'node:events';
import { type AddressInfo, connect, createServer, type Socket } from 'node:net';
import { text } from 'node:stream/consumers';
import { expect, it, onTestFinished } from 'vitest';
import { WithLock } from '../locks/with-lock.js';
import { NestWorld } from '../methods/testing/nest-world.js';

class Orders {
  onApplicationShutdown = (): unknown => undefined;

  @WithLock('orders')
  store(work: () => void): Promise<void> {
    return Promise.resolve(work());
  }
}

async function connected() {
  const [world, server] = [new NestWorld(), createServer()];
  // The shape of a microservice in Nest 10.
  const app = Object.assign(await world.compile({ providers: [Orders] }), {
    listen: () => undefined,
    server: { server },
  });
  await app.init();
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const sender = connect((server.address() as AddressInfo).port, '127.0.0.1');
  onTestFinished(() => void sender.destroy());
  const [socket] = (await once(server, 'connection')) as [Socket];
  server.close();
  return { world, app, sender, socket };
}

it('leaves the connections of the TCP transport open if no signal ends the process', async () => {
  const { app, socket } = await connected();
  await app.close();
  expect(socket.writable).toBe(true);
});

it('closes them after a signal, once finished work has its response', async () => {
  const { world, app, sender, socket } = await connected();
  const orders = app.get(Orders);
  let endRelease = (): void => undefined;
  orders.onApplicationShutdown = () => {
    const stored = orders.store(() => (endRelease = world.store.holdAnswer('txn')));
    void stored.then(() => process.nextTick(() => socket.write('stored')));
    return world.clock.settle();
  };
  const closed = app.close('SIGTERM');
  await world.clock.advance(100);
  endRelease();
  await closed;
  expect(await text(sender)).toBe('stored');
});
