import { authorHeader, type Failure, requestIdHeader } from '@conclave/center-api';
import { type Center } from './center.js';
import { password, type Place, refOf } from './cast.js';
import { accountOf } from './identities.js';
import { type World } from './world.js';

export const appRoute = '/envs/{env}/apps/{app}';
/** The route of a namespace in an environment. */
export const ns = '/envs/{env}/apps/{app}/namespaces/{namespace}';

export interface Request {
  readonly user: string;
  /** The method and the OpenAPI path without `/api/v1`. */
  readonly route: string;
  /** The path's parameters. For GET, all others form the query. */
  readonly params?: Readonly<Record<string, string>>;
  readonly body?: object;
  /** The edit that the user expects, if the body does not state it, as in an import. It is not sent. */
  readonly meaning?: { readonly set: object; readonly remove: readonly string[] } | undefined;
}

export interface Exchange<Body = unknown> extends Request {
  /** 0 when the center was killed before it responded. */
  readonly status: number;
  readonly text: string;
  /** The response of a request that succeeded. */
  readonly result: Body | undefined;
  readonly failure: Failure | undefined;
}

export function paramsOf({ env, name }: Place): Record<string, string> {
  return { env, ...refOf(name) };
}

/** Sends HTTP requests as logged-in users, to the running centers in turn. */
export class Api {
  private readonly cookies = new Map<string, string>();
  private sent = 0;

  constructor(private readonly world: World) {}

  async call<Body>(
    user: string,
    route: string,
    params: Request['params'] = {},
    body: object = {},
  ): Promise<Exchange<Body>> {
    return (await this.all<Body>([{ user, route, params, body }]))[0];
  }

  /** Sends the requests concurrently, and lets time pass until all have ended. */
  async all<Body>(requests: readonly Request[]): Promise<readonly Exchange<Body>[]> {
    const { world } = this;
    for (const { user, route } of requests) {
      if (!this.cookies.has(user) && !/^POST \/(session|sso-callback)$/.test(route) && user !== '')
        await this.login(user);
    }
    const centers = await world.runningCenters();
    const ids = requests.map(() => ++this.sent);
    const sending = requests.map((request, at) => {
      world.notify('onRequest', request);
      return this.send<Body>(centers[ids[at] % centers.length], request, ids[at]);
    });
    world.time.requests += 1;
    const exchanges = await world.time.complete(Promise.all(sending));
    world.time.requests -= 1;
    if (exchanges === undefined) throw new Error(`${requests[0].route} did not respond`);
    for (const [at, exchange] of exchanges.entries()) {
      const { user, route, status, failure } = exchange;
      world.note(`${user}: ${route} ${status}`, failure?.message);
      world.notify('onExchange', exchange);
      if (status === 401) this.cookies.delete(user);
      if (status === 0) await this.call(user, 'POST /requests/{id}/outcome', { id: requestIdOf(ids[at]) });
    }
    return exchanges;
  }

  async login(user: string): Promise<void> {
    this.cookies.delete(user);
    if (accountOf(user) === user) await this.call(user, 'POST /session', {}, { name: user, password });
    else await this.world.identities.logIn(user);
  }

  useSession(user: string, token: string): void {
    this.cookies.set(user, `conclave-session=${token}`);
  }

  private async send<Body>(center: Center, request: Request, id: number): Promise<Exchange<Body>> {
    const { user, route, body } = request;
    const method = route.split(' ')[0] as 'GET' | 'POST';
    const headers = { [authorHeader]: 'person simulator', cookie: this.cookies.get(user) ?? '' };
    // Receipts double the cost of a write, and only a request that meets a fault needs them.
    const receipt = this.world.pendingFault === undefined ? {} : { [requestIdHeader]: requestIdOf(id) };
    const injected = center.application.app.inject({
      method,
      url: urlOf(request),
      ...(method === 'GET' ? { headers } : { headers: { ...headers, ...receipt }, payload: body ?? {} }),
    });
    const response = await Promise.race([injected, center.killed]);
    const { statusCode: status = 0, body: text = '', cookies = [] } = response ?? {};
    for (const { name, value } of cookies) {
      if (value === '') this.cookies.delete(user);
      else this.cookies.set(user, `${name}=${value}`);
    }
    const parsed: unknown = text === '' ? {} : JSON.parse(text);
    const result = status >= 200 && status < 300 ? (parsed as Body) : undefined;
    return { ...request, status, text, result, failure: status >= 400 ? (parsed as Failure) : undefined };
  }
}

function requestIdOf(id: number): string {
  return String(id).padStart(16, '0');
}

function urlOf({ route, params = {} }: Request): string {
  const [method, template] = route.split(' ');
  const path = template.replace(/\{(\w+)\}/g, (_, name: string) => encodeURIComponent(params[name]));
  const rest = Object.entries(params).filter(([name]) => !template.includes(`{${name}}`));
  const query = method === 'GET' && rest.length > 0 ? `?${new URLSearchParams(rest).toString()}` : '';
  return `/api/v1${path}${query}`;
}
