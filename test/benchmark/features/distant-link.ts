import { once } from 'node:events';
import { createServer, request as send } from 'node:http';
import { type AddressInfo } from 'node:net';
import { type Setting } from './feature.js';

export const roundTripMs = 30;

/** Starts a proxy that delays each request to the site's member, as a VPN does. Returns its URL. */
export async function openDistantLink({ site, resources }: Setting): Promise<string> {
  const server = createServer((request, response) => {
    setTimeout(() => {
      const { method, url, headers } = request;
      const onward = send(`${site.member.url}${url}`, { method, headers }, (answer) => {
        answer.pipe(response.writeHead(answer.statusCode ?? 502, answer.headers));
      });
      request.pipe(onward.on('error', () => response.destroy()));
    }, roundTripMs);
  });
  await once(resources.use(server).listen(0, '127.0.0.1'), 'listening');
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
}
