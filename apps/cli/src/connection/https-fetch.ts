import { defaultLimits, HttpRequester, type RequestLimits } from './http-request.js';
import { type TlsMaterial } from './tls.js';

/** A `fetch` with whole `Response` objects and an option for certificates, for scripts that drive a TLS cluster. */
export function httpsFetch(tls: TlsMaterial, limits: RequestLimits = defaultLimits): typeof fetch {
  const requester = new HttpRequester(tls, limits);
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
