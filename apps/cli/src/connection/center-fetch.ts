// The first use of the built-in `fetch`, `Request` or `Response` costs more CPU time than starting Node.js. These
// functions replace it for the calls of `CenterClient`, which passes strings and reads only `ok`, `status` and `text()`.
import { type HttpRequest, HttpRequester, type HttpResponse, type RequestLimits } from './http-request.js';
import { type TlsMaterial } from './tls.js';

type CenterResponse = Pick<Response, 'ok' | 'status' | 'text'>;

const defaultHeaders = { accept: '*/*', 'accept-encoding': 'gzip', 'user-agent': 'node' };

/** Connects with these certificates. It uses no proxy and follows no redirect. */
export function directFetch(tls: TlsMaterial, limits?: RequestLimits): typeof fetch {
  const requester = new HttpRequester(tls, limits);
  return asFetch(async (url, init) => responseOf(await requester.send(parseUrl(url), requestOf(init))));
}

/** Behaves like the built-in `fetch`, and loads it only for a proxy or a redirect. */
export function defaultFetch(globals: object = globalThis): typeof fetch {
  if (isFetchConfigured(globals)) return fetch;
  const requester = new HttpRequester({});
  return asFetch(async (address, init) => {
    const follows = init.redirect !== 'manual';
    // `CenterClient` lets a write follow redirects only after it has received one.
    if (follows && init.method !== undefined) return fetch(address, init);
    const response = await requester.send(parseUrl(address), requestOf(init));
    return follows && response.headers['location'] !== undefined
      ? fetch(address, init)
      : responseOf(response);
  });
}

/** True if Node.js is set to use a proxy, or if a preloaded module has installed a dispatcher. */
function isFetchConfigured(globals: object): boolean {
  const { NODE_USE_ENV_PROXY: usesProxy, NODE_OPTIONS: options } = process.env;
  return (
    Boolean(usesProxy) ||
    /--use[-_]env[-_]proxy/.test([...process.execArgv, options].join(' ')) ||
    Object.getOwnPropertySymbols(globals).some((key) => key.description?.startsWith('undici.globalDisp'))
  );
}

function asFetch(send: (url: string, init: RequestInit) => Promise<CenterResponse>): typeof fetch {
  return (url, init = {}) => send(url as string, init) as Promise<Response>;
}

/** `CenterClient` recognizes these errors as proof that nothing was sent. */
function parseUrl(address: string): URL {
  const url = new URL(address);
  if (url.username !== '' || url.password !== '')
    throw new TypeError('cannot request a URL that includes credentials');
  return url;
}

function requestOf({ method = 'GET', headers, body, signal }: RequestInit): HttpRequest {
  return {
    method,
    headers: { ...defaultHeaders, ...(headers as Record<string, string> | undefined) },
    body: (body ?? undefined) as string | undefined,
    signal: signal ?? undefined,
  };
}

function responseOf(response: HttpResponse): CenterResponse {
  const { status } = response;
  return {
    status,
    ok: status >= 200 && status < 300,
    text: async () => new TextDecoder().decode(decompress(response)),
  };
}

function decompress({ headers, body }: HttpResponse): Buffer {
  const isCompressed = /gzip/i.test(headers['content-encoding']?.join() ?? '') && body.length > 0;
  return isCompressed ? process.getBuiltinModule('node:zlib').gunzipSync(body) : body;
}
