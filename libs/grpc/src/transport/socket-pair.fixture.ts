import { createServer, connect, type AddressInfo, type Socket } from 'node:net';
import { onTestFinished } from 'vitest';

/** Both ends of a TCP connection. The server's end does not read yet. */
export async function connected(): Promise<{ client: Socket; accepted: Socket }> {
  const server = createServer({ allowHalfOpen: true });
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  const accepting = new Promise<Socket>((resolve) => server.once('connection', resolve));
  const client = connect((server.address() as AddressInfo).port, '127.0.0.1');
  const accepted = await accepting;
  onTestFinished(() => {
    client.destroy();
    accepted.destroy();
  });
  server.close();
  return { client, accepted };
}
