import { type Waiter } from '@conclave/client';
import { map, type Observable } from 'rxjs';
import { queueOf, rowsUnder, type State } from '../history.js';
import { keys, sharedName } from '../keys.js';
import { currentValues } from './current-values.js';
import { type Context, endsAtDenial, isSame, Recording, type Subscriber } from './subscriber.js';

function list(
  context: Context,
  list$: Observable<readonly string[]>,
  expected: (state: State) => readonly string[],
): Subscriber {
  const rules = currentValues(context, new Recording(list$), {
    matches: (value, state) => isSame(value, expected(state)),
  });
  return { ...rules, mayEndWith: endsAtDenial(context) };
}

function queue(context: Context, queue$: Observable<readonly Waiter[]>, prefix: string): Subscriber {
  const texts$ = queue$.pipe(map((waiters) => waiters.map(({ text }) => text)));
  return list(context, texts$, (state) => queueOf(state, prefix));
}

export function mutexQueue(context: Context): Subscriber {
  return queue(context, context.client.locks.mutex(sharedName).queue$(), keys.mutex);
}

export function rwlockQueue(context: Context): Subscriber {
  return queue(context, context.client.locks.rwlock(sharedName).queue$(), keys.rwlock);
}

export function leader(context: Context): Subscriber {
  const leader$ = context.client.elections.election(sharedName).observe();
  const texts$ = leader$.pipe(map((found) => (found === null ? [] : [found.text])));
  return list(context, texts$, (state) => queueOf(state, keys.election).slice(0, 1));
}

export function instances(context: Context): Subscriber {
  const all = context.chance.chance(0.5);
  const texts$ = context.client.services
    .instances$(sharedName, { all })
    .pipe(map((found) => found.map(({ id, address, healthy }) => `${id} ${address} ${healthy}`)));
  const expected = (state: State): readonly string[] =>
    rowsUnder(state, keys.instances).flatMap(({ key, text }) => {
      const { address, healthy } = JSON.parse(text) as {
        readonly address: string;
        readonly healthy: boolean;
      };
      return all || healthy ? `${key.slice(keys.instances.length)} ${address} ${healthy}` : [];
    });
  return { ...list(context, texts$, expected), options: { all } };
}
