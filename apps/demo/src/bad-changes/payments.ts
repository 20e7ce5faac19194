import { once } from 'node:events';
import { createServer } from 'node:http';
import { type AddressInfo } from 'node:net';
import { setTimeout as pause } from 'node:timers/promises';

const intervalMs = 50;

/** The payment provider that the service calls. It has retired version 1 of its API. */
export class Provider {
  private readonly server = createServer(({ url }, response) =>
    response.writeHead(url === '/v2/charges' ? 201 : 404).end(),
  );

  async start(): Promise<void> {
    await once(this.server.listen(0, '127.0.0.1'), 'listening');
  }

  url(version: 'v1' | 'v2'): string {
    return `http://127.0.0.1:${(this.server.address() as AddressInfo).port}/${version}`;
  }

  stop(): void {
    this.server.close().closeAllConnections();
  }
}

/** Sends up to 20 payments a second to each instance during `work`, and returns how many instances failed any. */
export async function payDuring(urls: readonly string[], work: () => Promise<void>): Promise<number> {
  const failing = new Set<string>();
  let isRunning = true;
  const pay = async (url: string): Promise<void> => {
    while (isRunning) {
      const interval = pause(intervalMs);
      const response = await fetch(`${url}/pay`, { method: 'POST' });
      await response.arrayBuffer();
      if (!response.ok) failing.add(url);
      await interval;
    }
  };
  await Promise.all([...urls.map(pay), work().finally(() => (isRunning = false))]);
  return failing.size;
}
