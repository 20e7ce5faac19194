import { type IncomingHttpHeaders } from 'node:http';
import { authorHeader, CenterError } from '@conclave/center-api';
import { type CanActivate, type ExecutionContext } from '@nestjs/common';
import { type FastifyRequest } from 'fastify';

/**
 * CSRF protection: accepts requests only from clients that are not browsers, and from the console's own pages.
 * There are two independent checks. The origin must be the console's. And a write needs JSON and a custom header,
 * which a browser sends to another origin only after a CORS preflight, which this center never grants.
 */
export class OwnPagesGuard implements CanActivate {
  /** @param publicHosts the host names under which users open the console through a proxy. */
  constructor(private readonly publicHosts: readonly string[] = []) {}

  canActivate(context: ExecutionContext): boolean {
    const { method, headers } = context.switchToHttp().getRequest<FastifyRequest>();
    const { origin, 'content-type': type } = headers;
    if (isCrossOrigin(headers) && !this.isPublicHost(headers)) {
      throw refused(
        `cross-origin request from ${origin} denied; if this is the console's URL behind a proxy, forward the ` +
          'original Host header, or add its host name to --host-whitelist',
      );
    }
    if (method === 'GET' || method === 'HEAD') return true;
    if (type?.split(';', 1)[0]?.trim().toLowerCase() !== 'application/json') {
      throw new CenterError({
        code: 'invalid',
        message: 'send JSON, with the content type application/json',
      });
    }
    if (headers[authorHeader] === undefined) throw refused(`write requests need the header ${authorHeader}`);
    return true;
  }

  /**
   * Over plain HTTP, browsers do not send Sec-Fetch-Site. If a proxy has also replaced Host or removed its port, only
   * the origin's host name can be checked. The preflight still stops pages on other ports of that host.
   */
  private isPublicHost({ origin, host = '', 'sec-fetch-site': site }: IncomingHttpHeaders): boolean {
    const name = authorityOf(origin)?.replace(/:\d+$/, '');
    if (name === undefined || site !== undefined) return false;
    const received = host.toLowerCase();
    // Host has the right name and another port, so it is the browser's own, and the page is on another origin.
    if (received.startsWith(`${name}:`)) return false;
    const bare = name.replace(/^\[(.*)\]$/, '$1');
    return (
      received === name || (bare !== '*' && this.publicHosts.some((each) => each.toLowerCase() === bare))
    );
  }
}

/**
 * True for a browser's request that is not provably from a page of the same origin. Sec-Fetch-Site is the browser's
 * own comparison: pages cannot set it, and it stays valid when a proxy replaces Host.
 */
export function isCrossOrigin({ origin, host, 'sec-fetch-site': site }: IncomingHttpHeaders): boolean {
  if (origin === undefined) return false;
  const authority = authorityOf(origin);
  return authority === undefined || (site !== 'same-origin' && authority !== host?.toLowerCase());
}

function authorityOf(origin = ''): string | undefined {
  return /^https?:\/\/([^/]+)$/i.exec(origin)?.[1]?.toLowerCase();
}

function refused(message: string): CenterError {
  return new CenterError({ code: 'forbidden', message });
}
