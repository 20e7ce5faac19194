import { type Codec, type StateOptions } from '@conclave/client';
import { map } from 'rxjs';
import { rowOf, rowsUnder, type State } from '../history.js';
import { invalid, keys } from '../keys.js';
import { currentValues } from './current-values.js';
import {
  type Context,
  endsAtDenial,
  isSame,
  Recording,
  show,
  type Subscriber,
  textOf,
} from './subscriber.js';

const lenient: Codec<string> = { decode: textOf };
const strict: Codec<string> = {
  decode: (bytes) => {
    if (textOf(bytes).startsWith(invalid)) throw new Error('the value is invalid');
    return textOf(bytes);
  },
};

type Values = Readonly<Record<string, string>>;

/** A key with a value that the codec rejects keeps whatever it had. */
function hasValues(values: Values, state: State, codec: Codec<string>): boolean {
  const rows = rowsUnder(state, keys.plain);
  return (
    Object.keys(values).every((key) => rows.some((row) => row.key === key)) &&
    rows.every(({ key, text }) => (codec === strict && text.startsWith(invalid)) || values[key] === text)
  );
}

export function watchState(context: Context): Subscriber {
  const { chance, cache, client } = context;
  const options = chance.pick<StateOptions<string>>([
    {},
    {},
    { keepWarm: 0, equals: Object.is },
    { resyncEvery: '3s' },
    { cache, keepWarm: 0 },
  ]);
  // A prefix has one cached state, which lacks the values that its codec has rejected.
  const codec = options.cache === undefined && chance.chance(0.4) ? strict : lenient;
  // What an application has that only applies the keys in `changed`.
  const mirror = new Map<string, string | undefined>();
  let wrongMirror: string | undefined;
  const view$ = client.watch.state(keys.plain, { ...options, codec }).pipe(
    map(({ entries, changed, revision, freshness }) => {
      for (const key of changed) mirror.set(key, entries.get(key)?.value);
      const values: Values = Object.fromEntries([...entries].map(([key, { value }]) => [key, value]));
      const mirrored = Object.fromEntries([...mirror].sort());
      if (!isSame(mirrored, values))
        wrongMirror ??= `changed leads to ${show(mirrored)}, not ${show(values)}`;
      return { values, revision, freshness: freshness.kind };
    }),
  );
  const recording = new Recording(view$);
  const rules = currentValues(context, recording, {
    matches: ({ values, revision }, state) => revision === state.revision && hasValues(values, state, codec),
  });
  return {
    ...rules,
    options: { ...options, isStrict: codec === strict },
    mayEndWith: endsAtDenial(context),
    wrongEmission: () => wrongMirror ?? rules.wrongEmission(),
    lag: () => {
      const { last } = recording;
      const isCurrent = last?.freshness === 'live' && hasValues(last.values, context.history.last, codec);
      return isCurrent ? undefined : `it stays at ${show(last)}`;
    },
    result: () => (codec === strict ? undefined : recording.last?.values),
  };
}

export function plainValue(context: Context): Subscriber {
  const key = `${keys.plain}k${context.chance.below(3)}`;
  const isStrict = context.chance.chance(0.3);
  const value$ = context.client.config.value$(key, {
    default: 'default',
    ...(isStrict && { codec: strict }),
  });
  const rules = currentValues(context, new Recording(value$), {
    matches: (value, state) => {
      const text = rowOf(state, key)?.text ?? 'default';
      return (isStrict && text.startsWith(invalid)) || value === text;
    },
  });
  const isUndecodable = (): boolean =>
    isStrict && rowOf(context.history.last, key)?.text.startsWith(invalid) === true;
  return {
    ...rules,
    options: { key, isStrict },
    lag: () => (isUndecodable() ? undefined : rules.lag()),
    result: () => (isStrict ? undefined : rules.result()),
  };
}

/** A config class of plain keys. */
export function plainClass(context: Context): Subscriber {
  const Plain = context.sdk.configClass<Values>({
    name: 'Plain',
    keys: keys.plain,
    validate: (value) => ({ value: value as Values }),
  });
  const recording = Recording.after(context, async () => {
    const ref = await context.client.config.ref(Plain);
    return ref.select(
      (value) =>
        Object.fromEntries(
          Object.entries(value)
            .map(([name, text]) => [keys.plain + name, text])
            .sort(),
        ) as Values,
    );
  });
  return currentValues(context, recording, {
    isDefault: (values) => isSame(values, {}),
    matches: (values, state) => hasValues(values, state, lenient),
  });
}
