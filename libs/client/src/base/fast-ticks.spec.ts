import { spawnSync } from 'node:child_process';
import { expect, it } from 'vitest';

const transport = JSON.stringify(new URL('../../dist/remote/grpc-transport.js', import.meta.url).href);

it('keeps the caches that create a tick monomorphic through collections, from the first connection on', ({
  skip,
}) => {
  skip(
    String(process.nextTick).includes('new TickObject'),
    'this Node.js creates ticks without those caches',
  );
  const source = `
    import { once } from 'node:events';
    import { createServer } from 'node:net';
    import { clientRuntime } from ${transport};
    const server = createServer().listen(0, '127.0.0.1');
    await once(server, 'listening');
    clientRuntime.connect({ host: '127.0.0.1', port: server.address().port });
    for (let round = 0; round < 3; round++) {
      for (let count = 0; count < 100; count++) process.nextTick(() => undefined);
      await new Promise(setImmediate);
      gc();
    }
    %DebugPrint(process.nextTick);
    process.exit();`;
  const flags = ['--expose-gc', '--allow-natives-syntax', '--input-type=module'];
  const { stdout } = spawnSync(process.execPath, [...flags, '-e', source], { encoding: 'utf8' });
  const states = stdout.match(/(?<=DefineKeyedOwnPropertyInLiteral )[A-Z]+/g);
  expect([...new Set(states)]).toEqual(['MONOMORPHIC']);
});
