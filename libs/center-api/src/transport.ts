import { type Actor } from '@conclave/config-model';
import { authorHeader, formatAuthor } from './author.js';
import { CenterError, type Failure } from './failure.js';
import { requestIdHeader } from './request-outcome.js';
import { type ResolveOptions } from './resolve-options.js';
import { isUnsent } from './unsent.js';
import { explainUnsupported } from './unsupported.js';

interface Credentials {
  readonly name: string;
  readonly password: string;
}

interface TransportOptions {
  readonly url: string;
  readonly author?: Pick<Actor, 'kind' | 'name'>;
  readonly user?: Credentials;
  readonly session?: string;
  readonly fetch?: typeof fetch;
  readonly resolveLostResponses?: boolean | ResolveOptions;
}

export interface CenterRequest {
  readonly method: string;
  /** The part after `/api/v1`. */
  readonly path: string;
  readonly body?: unknown;
}

interface SendOptions {
  /** Called for each center that receives the request. */
  readonly newId?: () => string;
  readonly signal?: AbortSignal;
}

/** POST routes that are harmless to lose. A login creates only a session, which is lost with the response. */
const harmlessPaths =
  /^\/(rollouts\/preview|envs\/.+\/secrets\/preview|sso-callback|session(\/(sso|cli|cli\/result|cli\/lookup|pipeline))?|requests\/[^/]+\/outcome)$/;

/** Their bodies contain a token. */
const tokenPaths = /^\/session\/(cli\/result|pipeline)$/;

/** True if the request can change something, so that losing its response leaves an unknown outcome. */
export function isWrite({ method, path, body }: CenterRequest): boolean {
  if (method === 'GET' || (method === 'POST' && harmlessPaths.test(path))) return false;
  return (body as { readonly dryRun?: boolean } | undefined)?.dryRun !== true;
}

/** One HTTP request and its response. A write is `unavailable` only if it is known to have changed nothing. */
export class Transport {
  constructor(private readonly options: TransportOptions) {}

  /** @throws CenterError (rejects) for every failure. */
  send<T>(request: CenterRequest, options: SendOptions = {}): Promise<T> {
    const { url, resolveLostResponses: resolve } = this.options;
    const failover = typeof resolve === 'object' ? resolve.failover : undefined;
    if (failover === undefined) return this.sendTo(url, request, options);
    return failover.send(
      (chosen, signal) => this.sendTo(chosen, request, { ...options, signal }),
      options.signal,
    );
  }

  private async sendTo<T>(address: string, request: CenterRequest, options: SendOptions): Promise<T> {
    const url = address.replace(/\/$/, '');
    const { fetch: send = fetch } = this.options;
    const init = this.initOf(request, options);
    let response: Response | undefined;
    let text: string;
    try {
      response = await sendKeepingMethod(send, `${url}/api/v1${request.path}`, init);
      text = await response.text();
    } catch (cause) {
      const mayHaveArrived = response !== undefined || !isUnsent(cause);
      throw new CenterError(this.noResponse(url, mayHaveArrived && isWrite(request)), { cause });
    }
    if (!response.ok) throw new CenterError(failureOf(response.status, text, request));
    try {
      return (text === '' ? undefined : JSON.parse(text)) as T;
    } catch (cause) {
      // Without a content length, truncation shows only here. Any other text is a page of some web server.
      const isTruncated = /^[[{]/.test(text);
      const failure = isTruncated
        ? this.noResponse(url, isWrite(request))
        : notACenter(response.status, text);
      throw new CenterError(failure, { cause });
    }
  }

  private initOf({ method, path, body }: CenterRequest, { newId, signal }: SendOptions): RequestInit {
    const { author, user, session } = this.options;
    const headers: Record<string, string> = user === undefined ? {} : { authorization: basicOf(user) };
    if (session !== undefined) headers['authorization'] ??= `Bearer ${session}`;
    const init: RequestInit = { headers, ...(signal === undefined ? {} : { signal }) };
    // A redirect would carry the token to an address that the user has not chosen.
    if (session !== undefined || tokenPaths.test(path)) init.redirect = 'manual';
    if (method === 'GET') return init;
    headers['content-type'] = 'application/json';
    if (author !== undefined) headers[authorHeader] = formatAuthor(author);
    if (newId !== undefined) headers[requestIdHeader] = newId();
    return { ...init, method, body: JSON.stringify(body) };
  }

  private noResponse(url: string, mayBeApplied: boolean): Failure {
    // A connection URL, given by mistake, has a token before its host and a key in its query.
    const address = url.replace(/\?.*/s, '').replace(/\/\/.*@/s, '//');
    const center = `the config center at ${address || 'this address'}`;
    if (mayBeApplied) return unknownOutcome(`no complete response arrived from ${center}`);
    const message = `${center} cannot be reached; check the URL, and that the server is running`;
    return { code: 'unavailable', message };
  }
}

/** After some redirects, `fetch` repeats a write as a GET, whose response would look like that of a successful write. */
async function sendKeepingMethod(send: typeof fetch, url: string, init: RequestInit): Promise<Response> {
  if (init.method === undefined || init.redirect === 'manual') return send(url, init);
  const response = await send(url, { ...init, redirect: 'manual' });
  const keepingStatuses = init.method === 'POST' ? [307, 308] : [301, 302, 307, 308];
  // A browser hides the status of a redirect.
  const mayKeepMethod = response.type === 'opaqueredirect' || keepingStatuses.includes(response.status);
  if (!mayKeepMethod) return response;
  // An unread body would keep its connection busy.
  await response.text();
  return send(url, init);
}

/** @param known what is known about the request. */
export function unknownOutcome(known: string): Failure {
  const message = `the outcome is unknown: ${known}; check whether the change was applied before you retry`;
  return { code: 'unknown-outcome', message };
}

/** The header of HTTP's Basic authentication, with a name in UTF-8. */
function basicOf({ name, password }: Credentials): string {
  const bytes = new TextEncoder().encode(`${name}:${password}`);
  return `Basic ${btoa(String.fromCharCode(...bytes))}`;
}

function failureOf(status: number, text: string, request: CenterRequest): Failure {
  const mayWrite = isWrite(request);
  const failure = parseFailure(text);
  if (failure === undefined) {
    if (status < 500 || !mayWrite) return notACenter(status, text);
    return { ...unknownOutcome(`a proxy responded with ${excerpt(status, text)}`), reason: 'not-a-center' };
  }
  // A member's proxy cannot tell a dry run from a write.
  if (failure.code !== 'unknown-outcome' || mayWrite) return explainUnsupported(failure, request.path);
  return { code: 'unavailable', message: 'the config center did not complete the request; retry shortly' };
}

/** Undefined for another format, such as a proxy's error page. */
function parseFailure(text: string): Failure | undefined {
  try {
    const { code, message, field, reason, approval, paths } = JSON.parse(text) as Partial<Failure>;
    if (typeof code !== 'string' || typeof message !== 'string') return undefined;
    // API gateways use the same two fields, with codes of their own.
    if (!/^[a-z]+(-[a-z]+)*$/.test(code)) return undefined;
    return {
      code,
      message,
      ...(field === undefined ? {} : { field }),
      ...(reason === undefined ? {} : { reason }),
      ...(approval === undefined ? {} : { approval }),
      ...(paths === undefined ? {} : { paths }),
    };
  } catch {
    return undefined;
  }
}

function notACenter(status: number, text: string): Failure {
  const remedy = status >= 300 && status < 400 ? '; use the URL to which it redirects' : '';
  return {
    code: status === 404 ? 'not-found' : status >= 500 || status < 300 ? 'unavailable' : 'invalid',
    reason: 'not-a-center',
    message: `the response is not from a config center: ${excerpt(status, text)}${remedy}`,
  };
}

function excerpt(status: number, text: string): string {
  return `HTTP ${status} ${text.slice(0, 200)}`.trim();
}
