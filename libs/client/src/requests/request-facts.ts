import { type IncomingHttpHeaders } from 'node:http';
import { type RequestCounter, type Route } from './request-counter.js';

const fastifyTemplate = Symbol('route template');

/** A request of HTTP/1, or a stream of HTTP/2. */
export interface RouteHolder {
  [fastifyTemplate]?: unknown;
  /** Express sets these. */
  readonly originalUrl?: string;
  readonly route?: { readonly path?: unknown } | null;
}

interface FastifyTrace {
  readonly request: {
    readonly raw: RouteHolder & { readonly httpVersionMajor: number; stream?: RouteHolder };
  };
  readonly route: { readonly url?: unknown };
}

/** Subscribes to `tracing:fastify.request.handler:start`. */
export function noteFastifyRoute(message: unknown): void {
  const { request, route } = message as FastifyTrace;
  const { raw } = request;
  ((raw.httpVersionMajor === 2 && raw.stream) || raw)[fastifyTemplate] = route.url;
}

/** @param url given for a request that has failed, perhaps before it reached its handler. */
export function routeOf(
  counter: RequestCounter,
  holder: RouteHolder,
  method: string,
  url: string | undefined,
): Route | undefined {
  const template = holder[fastifyTemplate];
  if (typeof template === 'string') return { method, template };
  const path = holder.route?.path;
  if (typeof path === 'string') return { method, template: withMountPath(path, holder.originalUrl ?? '') };
  return url === undefined ? undefined : counter.routeFor(method, url);
}

/** Express has a router's mount path only as a part of the URL, so each of its segments becomes `*`. */
function withMountPath(template: string, url: string): string {
  // Such a template has no fixed number of segments.
  if (/[*?({]/.test(template)) return template;
  const depth = segmentsIn(url.split('?', 1)[0]!) - segmentsIn(template);
  return depth <= 0 ? template : '/*'.repeat(Math.min(depth, 10)) + (template === '/' ? '' : template);
}

function segmentsIn(path: string): number {
  return path.split('/').filter(Boolean).length;
}

/** True for a request that is meant to stay open, even before its response begins. */
export function isLongLived({ accept, upgrade = '' }: IncomingHttpHeaders): boolean {
  // Some clients offer h2c with every ordinary request.
  return isEventStream(accept) || (upgrade !== '' && upgrade !== 'h2c');
}

export function isEventStream(mediaType: unknown): boolean {
  return typeof mediaType === 'string' && mediaType.startsWith('text/event-stream');
}

/** True for the error of a connection that its client has ended, or has misused. */
export function isClientFault(error: NodeJS.ErrnoException | null): boolean {
  return /^(?:ECONNRESET|EPIPE|ETIMEDOUT|ERR_HTTP_REQUEST_TIMEOUT|HPE_|ERR_SSL_)/.test(String(error?.code));
}
