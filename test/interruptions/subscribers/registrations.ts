import { type Registration } from '@conclave/client';
import { BehaviorSubject, map } from 'rxjs';
import { rowOf } from '../history.js';
import { keys, sharedName } from '../keys.js';
import { type Context, Recording, type Subscriber } from './subscriber.js';

export function registrationState(context: Context): Subscriber {
  const { client, id, history } = context;
  const healthy$ = new BehaviorSubject(true);
  let registration: Registration | undefined;
  let address = 'first';
  let changes = 0;
  /** The generation of the store in which a successor has registered. */
  let takenIn: number | undefined;
  const recording = Recording.after(context, async () => {
    registration = await client.services.register(sharedName, { id, address, healthy$ });
    return registration.state$.pipe(map((state) => (state.kind === 'lost' ? state.reason : state.kind)));
  });
  const stored = (): string => {
    const text = rowOf(history.last, `${keys.instances}${id}`)?.text ?? '{}';
    const body = JSON.parse(text) as { readonly address?: string; readonly healthy?: boolean };
    return `${body.address} ${body.healthy}`;
  };
  return {
    recording,
    mayEndWith: (end) => end === 'complete' && recording.last === 'revoked' && takenIn !== undefined,
    wrongEmission: () =>
      takenIn === history.last.generation && stored() !== 'successor true'
        ? `its successor was replaced by ${stored()}`
        : undefined,
    lag: () =>
      recording.last === 'registered' && stored() === `${address} ${healthy$.value}`
        ? undefined
        : `it stays ${recording.last} as ${stored()}, not as ${address} ${healthy$.value}`,
    result: () => recording.last,
    registration: {
      change: () => {
        changes += 1;
        if (registration === undefined || context.chance.chance(0.6)) return healthy$.next(!healthy$.value);
        address = `address${changes}`;
        registration.update({ address }).catch(() => undefined);
      },
      takeOver: (generation) => {
        if (registration === undefined) return undefined;
        takenIn = generation;
        return id;
      },
    },
  };
}
