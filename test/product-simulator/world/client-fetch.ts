import { type Request } from './api.js';
import { type World } from './world.js';

/**
 * Lets the production `CenterClient` send requests as a user, so that the checks see them.
 *
 * @param meanings by route, the edit that a request amounts to.
 */
export function fetchAs(
  world: World,
  user: string,
  meanings: Readonly<Record<string, Request['meaning']>>,
): typeof fetch {
  // Each request lets time pass, which only one caller may do at a time.
  let previous: Promise<unknown> = Promise.resolve();
  return (url, { method = 'GET', body = '{}' } = {}) => {
    const { pathname, searchParams } = new URL(url as string, 'http://center');
    const params = Object.fromEntries(searchParams);
    const template = pathname
      .replace('/api/v1', '')
      .replace(/\/(env|app|namespace)s\/([^/]+)/g, (_, name: string, value: string) => {
        params[name] = decodeURIComponent(value);
        return `/${name}s/{${name}}`;
      });
    const route = `${method} ${template}`;
    const request = {
      user,
      route,
      params,
      body: JSON.parse(body as string) as object,
      meaning: meanings[route],
    };
    const response = previous.then(async () => {
      const [{ status, text }] = await world.api.all([request]);
      if (status === 0) throw new TypeError('the center was killed');
      return new Response(text, { status });
    });
    previous = response.catch(() => undefined);
    return response;
  };
}
