import { randomUUID } from 'node:crypto';
import { subscribe, unsubscribe } from 'node:diagnostics_channel';
import { type RequestSource } from '../base/request-source.js';
import { type Clock } from '../base/runtime.js';
import { unsupportedVersionError } from '../base/unsupported-version.js';
import { observeStopSignals } from '../process/stop-signals.js';
import { CallNames } from './call-names.js';
import { requestSourceOf } from './counter-source.js';
import { HealthProbes } from './health-probes.js';
import { Http1Requests } from './http1-requests.js';
import { Http2Requests } from './http2-requests.js';
import { OutgoingCalls } from './outgoing-calls.js';
import { RequestCounter } from './request-counter.js';
import { noteFastifyRoute } from './request-facts.js';
import { wrapperVariables } from './wrapper-variables.js';

/** Copies of the SDK share it, so later versions may only add members. */
interface Shared {
  readonly source: RequestSource;
  users: number;
}

const slot = Symbol.for('@conclave/client/requests');
const holder = globalThis as { [slot]?: Shared | undefined };

/**
 * Counts this process's requests until all results are closed. So the preload's counts outlive its client.
 *
 * @throws InvalidArgumentError if an unsupported copy of the SDK counts them.
 */
export function processRequests(clock: Pick<Clock, 'monotonic'>): RequestSource {
  const shared = (holder[slot] ??= { source: sharedSource(clock), users: 0 });
  if (!Object.hasOwn(shared.source, 'nameCallsBy'))
    throw unsupportedVersionError('another copy of the SDK in this process');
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

function sharedSource(clock: Pick<Clock, 'monotonic'>): RequestSource {
  const source = observeRequests(clock);
  // An application can fail its probes to drain its traffic, long before it closes its client.
  const stopObserving = observeStopSignals(() => void source.pauseProbes());
  return {
    ...source,
    close: () => {
      stopObserving();
      source.close();
    },
  };
}

export function observeRequests(clock: Pick<Clock, 'monotonic'>): RequestSource {
  const counter = new RequestCounter();
  const source = requestSourceOf(counter, clock, randomUUID().slice(0, 8));
  const probes = new HealthProbes(counter);
  const [http1, http2] = [
    new Http1Requests(counter, probes, clock),
    new Http2Requests(counter, probes, clock),
  ];
  const names = new CallNames();
  const variables = wrapperVariables(process.env);
  names.add(() => [variables]);
  const calls = new OutgoingCalls((address, hasFailed) =>
    counter.called(address && names.keyOf(address), hasFailed, clock.monotonic()),
  );
  const listeners = Object.entries({
    ...calls.listeners,
    'http.server.request.start': http1.onStart,
    'http.server.response.finish': http1.onFinish,
    'net.server.socket': http2.onConnection,
    'tracing:fastify.request.handler:start': noteFastifyRoute,
  });
  for (const [name, listener] of listeners) subscribe(name, listener);
  return {
    ...source,
    nameCallsBy: (values) => names.add(values),
    sample: (period) => {
      http1.countOverdue();
      http2.countOverdue();
      return source.sample(period);
    },
    close: () => {
      for (const [name, listener] of listeners) unsubscribe(name, listener);
      http2.stop();
    },
  };
}
