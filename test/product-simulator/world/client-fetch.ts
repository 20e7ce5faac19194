import { CenterClient } from '@conclave/center-api';
import { type Request } from './api.js';
import { type World } from './world.js';

type Meanings = Readonly<Record<string, Request['meaning']>>;

/**
 * The production `CenterClient`. It sends requests as a user, so that the checks see them.
 *
 * @param meanings by route, the edit that a request amounts to.
 */
export function clientAs(world: World, user: string, meanings: Meanings = {}): CenterClient {
  const fetch = fetchAs(world, user, meanings);
  return new CenterClient({ url: '', fetch, author: { kind: 'person', name: 'simulator' } });
}

function fetchAs(world: World, user: string, meanings: Meanings): typeof fetch {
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
