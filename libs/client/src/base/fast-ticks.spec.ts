import { spawnSync } from 'node:child_process';
import { expect, it } from 'vitest';

const transport = JSON.stringify(new URL('../../dist/remote/grpc-transport.js', import.meta.url).href);

it('keeps one tick object alive after the first connection, however many follow', () => {
  const source = `
    import { createHook } from 'node:async_hooks';
    import { once } from 'node:events';
    import { createServer } from 'node:net';
    import { clientRuntime } from ${transport};
    const ticks = [];
    const init = (id, type, trigger, tick) => void (type === 'TickObject' && ticks.push(new WeakRef(tick)));
    createHook({ init }).enable();
    const server = createServer().listen(0, '127.0.0.1');
    await once(server, 'listening');
    const alive = [];
    for (let round = 0; round < 3; round++) {
      await new Promise(setImmediate);
      gc();
      alive.push(ticks.filter((tick) => tick.deref() !== undefined).length);
      clientRuntime.connect({ host: '127.0.0.1', port: server.address().port });
      await once(server, 'connection');
    }
    process.stdout.write(alive.join(), () => process.exit());`;
  const { stdout } = spawnSync(process.execPath, ['--expose-gc', '--input-type=module', '-e', source]);
  expect(stdout.toString()).toBe('0,1,1');
});
