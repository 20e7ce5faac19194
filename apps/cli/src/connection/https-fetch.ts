import { type IncomingMessage } from 'node:http';
import { Agent, request } from 'node:https';
import { buffer } from 'node:stream/consumers';
import { type TlsMaterial } from './tls.js';

/** The same limit as that of the built-in `fetch`. */
const idleTimeoutMs = 300_000;

/** The subset of `fetch` that `CenterClient` uses. The built-in one has no option for certificates. */
export function httpsFetch(tls: TlsMaterial): typeof fetch {
  const agent = new Agent({ ...tls, keepAlive: true });
  return async (url, init) => {
    const outgoing = new Request(url, init);
    const body = Buffer.from(await outgoing.arrayBuffer());
    // Node.js does not frame the body of a DELETE request by itself.
    const headers = { ...Object.fromEntries(outgoing.headers), 'content-length': body.length };
    const response = await new Promise<IncomingMessage>((resolve, reject) => {
      const sent = request(outgoing.url, { agent, method: outgoing.method, headers }, resolve);
      sent.setTimeout(idleTimeoutMs, () => sent.destroy(new Error('the request timed out')));
      sent.on('error', reject).end(body);
    });
    const content = await buffer(response);
    return new Response(content.length === 0 ? null : content, { status: response.statusCode ?? 502 });
  };
}
