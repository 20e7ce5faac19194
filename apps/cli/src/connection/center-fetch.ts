// The first use of the built-in `fetch`, `Request` or `Response` costs more CPU time than starting Node.js. These
// functions replace it for the calls of `CenterClient`, which passes strings and reads only `ok`, `status` and `text()`.
import { type HttpRequest, HttpRequester, type HttpResponse, type RequestLimits } from './http-request.js';
import { type TlsMaterial } from './tls.js';

type CenterResponse = Pick<Response, 'ok' | 'status' | 'text'>;

const redirectStatuses: readonly number[] = [301, 302, 303, 307, 308];
const defaultHeaders = { accept: '*/*', 'accept-encoding': 'gzip, deflate', 'user-agent': 'node' };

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
    const url = parseUrl(address);
    const response = await requester.send(url, requestOf(init));
    const location = response.headers['location']?.[0];
    if (init.redirect === 'manual' || location === undefined || !redirectStatuses.includes(response.status))
      return responseOf(response);
    const target = new URL(location, url);
    if (!/^https?:$/.test(target.protocol)) throw new Error('the redirect is not to an HTTP URL');
    return fetch(target, redirected(init, response.status, target.origin === url.origin));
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

/** The request that follows a redirect, according to the Fetch standard. */
function redirected(init: RequestInit, status: number, isSameOrigin: boolean): RequestInit {
  const headers = new Headers(init.headers);
  if (!isSameOrigin) headers.delete('authorization');
  const becomesGet = status === 303 || (status <= 302 && init.method === 'POST');
  if (!becomesGet) return { ...init, headers };
  headers.delete('content-type');
  return { ...init, headers, method: 'GET', body: null };
}

function responseOf(response: HttpResponse): CenterResponse {
  const { status } = response;
  return {
    status,
    ok: status >= 200 && status < 300,
    text: async () => new TextDecoder().decode(decompress(response)),
  };
}

/** A reverse proxy may compress a response. Like the built-in `fetch`, this leaves an unknown encoding as it is. */
function decompress({ headers, body }: HttpResponse): Buffer {
  const encodings = headers['content-encoding']?.join().toLowerCase().split(',') ?? [];
  if (encodings.length === 0 || body.length === 0) return body;
  const zlib = process.getBuiltinModule('node:zlib');
  return encodings.reduceRight((bytes, encoding) => {
    if (/^\s*(x-)?gzip\s*$/.test(encoding)) return zlib.gunzipSync(bytes);
    if (encoding.trim() === 'br') return zlib.brotliDecompressSync(bytes);
    if (encoding.trim() !== 'deflate') return bytes;
    // Some servers omit the zlib header, whose low four bits are 8.
    return (bytes[0]! & 0x0f) === 8 ? zlib.inflateSync(bytes) : zlib.inflateRawSync(bytes);
  }, body);
}
