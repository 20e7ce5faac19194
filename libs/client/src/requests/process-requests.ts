import { randomUUID } from 'node:crypto';
import { subscribe, unsubscribe } from 'node:diagnostics_channel';
import { type RequestSource } from '../base/request-source.js';
import { type Clock } from '../base/runtime.js';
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

/** What the SDK of 0.4.0 provides and expects. It calls `restartPast` at each change of values. */
interface EarlierSource extends Pick<RequestSource, 'sample' | 'close'> {
  readonly restartPast: () => void;
}

/** Copies of the SDK share it, so later versions may only add members. */
interface Shared {
  source: EarlierSource | (EarlierSource & RequestSource);
  users: number;
}

const slot = Symbol.for('@conclave/client/requests');
const holder = globalThis as { [slot]?: Shared | undefined };

/** Counts this process's requests until all results are closed. So the preload's counts outlive its client. */
export function processRequests(clock: Pick<Clock, 'monotonic'>): RequestSource {
  const found = holder[slot]?.source;
  const source = found !== undefined && 'record' in found ? found : sharedSource(clock, found);
  const shared = (holder[slot] ??= { source, users: 0 });
  shared.source = source;
  shared.users += 1;
  let isClosed = false;
  return {
    ...source,
    close: () => {
      if (isClosed) return;
      isClosed = true;
      if (--shared.users > 0) return;
      holder[slot] = undefined;
      shared.source.close();
    },
  };
}

/** It takes the ID of an earlier SDK's counter, so that a combined report has each request once. */
function sharedSource(
  clock: Pick<Clock, 'monotonic'>,
  earlier: EarlierSource | undefined,
): EarlierSource & RequestSource {
  const source = observeRequests(clock, earlier?.sample('totals').counter);
  // An application can fail its probes to drain its traffic, long before it closes its client.
  const stopObserving = observeStopSignals(() => void source.pauseProbes());
  return {
    ...source,
    restartPast: () => undefined,
    close: () => {
      stopObserving();
      earlier?.close();
      source.close();
    },
  };
}

export function observeRequests(
  clock: Pick<Clock, 'monotonic'>,
  id = randomUUID().slice(0, 8),
): RequestSource {
  const counter = new RequestCounter();
  const source = requestSourceOf(counter, clock, id);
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
