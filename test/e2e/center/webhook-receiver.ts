import { once } from 'node:events';
import { createServer } from 'node:http';
import { type AddressInfo } from 'node:net';
import { onTestFinished } from 'vitest';

export interface WebhookReceiver {
  url: string;
  /** The status of its responses. */
  status: number;
  /** The IDs of the messages that it received. */
  readonly ids: unknown[];
}

/** Starts a receiver for the current test. At first it responds with 503. */
export async function startReceiver(): Promise<WebhookReceiver> {
  const receiver: WebhookReceiver = { url: '', status: 503, ids: [] };
  const server = createServer(({ headers }, response) => {
    receiver.ids.push(headers['webhook-id']);
    response.writeHead(receiver.status).end('private response');
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => void server.close());
  receiver.url = `http://127.0.0.1:${(server.address() as AddressInfo).port}/hook`;
  return receiver;
}
