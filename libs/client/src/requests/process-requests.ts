import { randomUUID } from 'node:crypto';
import { subscribe, unsubscribe } from 'node:diagnostics_channel';
import { type RequestSource } from '../base/request-source.js';
import { type Clock } from '../base/runtime.js';
import { Http1Requests } from './http1-requests.js';
import { Http2Requests } from './http2-requests.js';
import { RequestCounter } from './request-counter.js';
import { noteFastifyRoute } from './request-facts.js';

/** Copies of the SDK share it, so later versions may only add members. */
interface Shared {
  readonly source: RequestSource;
  users: number;
}

const slot = Symbol.for('@conclave/client/requests');
const holder = globalThis as { [slot]?: Shared | undefined };

/** Counts this process's requests until all results are closed. So the preload's counts outlive its client. */
export function processRequests(clock: Pick<Clock, 'monotonic'>): RequestSource {
  const shared = (holder[slot] ??= { source: observeRequests(clock), users: 0 });
  shared.users += 1;
  let isClosed = false;
  return {
    ...shared.source,
    close: () => {
      if (isClosed) return;
      isClosed = true;
      if (--shared.users > 0) return;
      holder[slot] = undefined;
      shared.source.close();
    },
  };
}

export function observeRequests(clock: Pick<Clock, 'monotonic'>): RequestSource {
  const id = randomUUID().slice(0, 8);
  const counter = new RequestCounter();
  const [http1, http2] = [new Http1Requests(counter, clock), new Http2Requests(counter, clock)];
  const listeners = Object.entries({
    'http.server.request.start': http1.onStart,
    'http.server.response.finish': http1.onFinish,
    'net.server.socket': http2.onConnection,
    'tracing:fastify.request.handler:start': noteFastifyRoute,
  });
  for (const [name, listener] of listeners) subscribe(name, listener);
  return {
    sample: (period) => {
      http1.countOverdue();
      http2.countOverdue();
      return { counter: id, routes: counter.read(period, clock.monotonic()) };
    },
    restartPast: () => counter.restartPast(),
    close: () => {
      for (const [name, listener] of listeners) unsubscribe(name, listener);
      http2.stop();
    },
  };
}
