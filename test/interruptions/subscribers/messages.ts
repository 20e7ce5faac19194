import { map } from 'rxjs';
import { type Position, rowsUnder } from '../history.js';
import { keys, messageHeader, sharedName } from '../keys.js';
import { type Context, endsAtDenial, isSame, Recording, show, type Subscriber } from './subscriber.js';

export function topic(context: Context): Subscriber {
  const { client, chance, history, subscribedAt } = context;
  const after = chance.pick([undefined, 'beginning', subscribedAt.revision, String(subscribedAt.revision)]);
  const message$ = client.topics.subscribe(sharedName, after === undefined ? {} : { after });
  const recording = new Recording(message$.pipe(map(({ text }) => text)));
  const beginnings = (): readonly Position[] => {
    if (after === undefined) return history.beginnings(subscribedAt);
    if (after !== 'beginning') return [subscribedAt];
    return history.beginnings(subscribedAt).map(({ generation }) => ({ generation, revision: 0n }));
  };
  const messagesAfter = (position: Position): readonly string[] =>
    history.after(position).flatMap((state) =>
      rowsUnder(state, keys.messages)
        .filter(({ modRevision }) => modRevision === state.revision)
        .map(({ text }) => text.slice(messageHeader.length)),
    );
  const { values } = recording;
  return {
    recording,
    options: { after },
    mayEndWith: (end) =>
      endsAtDenial(context)(end) || (end === 'store-replaced' && context.hasHad('replace-store')),
    wrongEmission: () =>
      beginnings().some((each) => isSame(messagesAfter(each).slice(0, values.length), values))
        ? undefined
        : `the topic had other messages than ${show(values)}`,
    lag: () =>
      beginnings().some(
        (each) => each.generation === history.last.generation && isSame(messagesAfter(each), values),
      )
        ? undefined
        : `messages or an error are missing after ${show(values)}`,
    result: () => values,
  };
}
