import { type IncomingMessage, type ServerResponse } from 'node:http';
import { setTimeout as delay } from 'node:timers/promises';

const latencyMs = 400;

/** The reference application's translation service. It returns the text unchanged, and has retired its version 1. */
export async function translate(request: IncomingMessage, response: ServerResponse): Promise<void> {
  if (!/^\/v[23]\/translate$/.test(request.url ?? '')) return void response.writeHead(404).end();
  await delay(latencyMs);
  request.pipe(response);
}
