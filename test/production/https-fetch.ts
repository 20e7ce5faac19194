import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import type * as Source from '../../apps/cli/src/connection/http-request.js';
import { repositoryRoot } from '../members/member-process.js';

// A relative import would not resolve from `test/dist`, where `npm run fixture` runs.
const built = pathToFileURL(join(repositoryRoot, 'apps/cli/dist/connection/http-request.js'));
const { HttpRequester } = (await import(built.href)) as typeof Source;

/** A `fetch` on the CLI's transport, which accepts a CA. */
export function httpsFetch(tls: ConstructorParameters<typeof HttpRequester>[0]): typeof fetch {
  const requester = new HttpRequester(tls);
  return async (url, init) => {
    const outgoing = new Request(url, init);
    const { status, headers, body } = await requester.send(new URL(outgoing.url), {
      method: outgoing.method,
      headers: Object.fromEntries(outgoing.headers),
      body: new Uint8Array(await outgoing.arrayBuffer()),
      signal: init?.signal ?? undefined,
    });
    const pairs = Object.entries(headers).flatMap(([name, values = []]) =>
      values.map((value): [string, string] => [name, value]),
    );
    return new Response(body.length === 0 ? null : body, { status, headers: pairs });
  };
}
