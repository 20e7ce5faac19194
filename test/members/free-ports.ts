import { createServer, type Server } from 'node:net';

/**
 * The ports are below the range for outgoing connections. One of those could otherwise take a port before the
 * member listens on it.
 */
const firstPort = 12_000;
const portsOfWorker = 2_500;
/**
 * Test processes that run at the same time use different ranges. Otherwise another process could take a free
 * port before the member listens on it.
 */
const worker = Number(process.env['VITEST_POOL_ID'] ?? 0) % 8;
const given = new Set<number>();

/** Returns ports that are free now. They are all different, and none was returned before. */
export async function freePorts(count: number): Promise<number[]> {
  const servers: Server[] = [];
  while (servers.length < count) {
    const port = firstPort + portsOfWorker * worker + Math.floor(Math.random() * portsOfWorker);
    const server = given.has(port) ? undefined : await listening(port);
    if (server === undefined) continue;
    given.add(port);
    servers.push(server);
  }
  const ports = servers.map((server) => (server.address() as { port: number }).port);
  await Promise.all(servers.map((server) => new Promise((closed) => server.close(closed))));
  return ports;
}

/** Returns undefined when the port is in use. */
function listening(port: number): Promise<Server | undefined> {
  const server = createServer();
  return new Promise((resolve) => {
    server.once('error', () => resolve(undefined));
    server.listen(port, '127.0.0.1', () => resolve(server));
  });
}
