import { map } from 'rxjs';
import { type Context, isSame, Recording, show, type Subscriber } from './subscriber.js';

export function connection({ client }: Context): Subscriber {
  const recording = new Recording(client.connection$.pipe(map(({ kind }) => kind)));
  return {
    recording,
    lag: () => (recording.last === 'connected' ? undefined : `it stays ${recording.last}`),
  };
}

export function endpoints({ client, site }: Context): Subscriber {
  const recording = new Recording(client.cluster.endpoints$);
  return {
    recording,
    // The fake has no endpoints.
    mayEndWith: (end) => end === 'complete' && site.isFake,
    lag: () => (isSame(recording.last, site.endpoints) ? undefined : `it stays at ${show(recording.last)}`),
  };
}

export function replacements({ client, site, history, subscribedAt }: Context): Subscriber {
  const recording = new Recording(client.store.replaced$);
  const { values } = recording;
  return {
    recording,
    wrongEmission: () => (values.length > history.last.generation ? `it emitted ${show(values)}` : undefined),
    lag: () =>
      values.length < history.last.generation - subscribedAt.generation ? 'it did not emit' : undefined,
    // The clients of the fake share one store.
    outlivesClient: site.isFake,
    result: () => values.length,
  };
}
