import { type ConfigRef, type DocumentView } from '@conclave/client';
import {
  defer,
  distinctUntilChanged,
  EMPTY,
  filter,
  map,
  mergeAll,
  type Observable,
  startWith,
  take,
} from 'rxjs';
import { isBefore, rowOf, type State } from '../history.js';
import { type Namespace, releaseKeyOf } from '../releases.js';
import { currentValues } from './current-values.js';
import { plainClass } from './plain-keys.js';
import { type Context, Recording, show, type Subscriber } from './subscriber.js';

type Settings = Readonly<Partial<Record<Namespace, unknown>>>;

/** Stands for a namespace without a release, and for the defaults of its class. */
const unreleased = 'unreleased';

function releaseOf(state: State, name: Namespace): string | undefined {
  const row = rowOf(state, releaseKeyOf(name));
  if (row === undefined) return undefined;
  const { content } = JSON.parse(row.text) as { readonly content: string };
  return show((JSON.parse(content) as Settings)[name]);
}

function effectiveAt(state: State): string {
  const main = releaseOf(state, 'main');
  return main === undefined ? unreleased : `${main} over ${releaseOf(state, 'base')}`;
}

function effectiveOf({ main, base }: Settings): string {
  return main === undefined && base === undefined ? unreleased : `${show(main)} over ${show(base)}`;
}

function effectiveIn(view: DocumentView | undefined): string {
  return effectiveOf(Object.fromEntries(view?.values ?? []));
}

/** Like `currentValues`, but a running client keeps its values while a replaced store has no release. */
function releasedValues(context: Context, recording: Recording<string>, expected = effectiveAt): Subscriber {
  const { history } = context;
  const rules = currentValues(context, recording, {
    isDefault: (value) => value === unreleased,
    matches: (value, state) => value === expected(state),
  });
  return {
    ...rules,
    wrongEmission: () => {
      const isLost = recording.values.some((value, index) => index > 0 && value === unreleased);
      return isLost ? `the released values were lost: ${show(recording.values)}` : rules.wrongEmission();
    },
    lag: () => {
      const mayBeKept = expected(history.last) === unreleased && recording.values.length > 0;
      return mayBeKept || recording.last === expected(history.last)
        ? undefined
        : `it stays at ${show(recording.last)}`;
    },
  };
}

function recorded(value$: Observable<string>): Recording<string> {
  return new Recording(value$.pipe(distinctUntilChanged()));
}

function refOf({ sdk, client }: Context): Promise<ConfigRef<Settings>> {
  return client.config.ref(
    sdk.configClass<Settings>({ name: 'Main', namespace: 'main', validate: (value) => ({ value }) }),
  );
}

function ofRef(context: Context, observe: (ref: ConfigRef<Settings>) => Observable<string>): Subscriber {
  const value$ = defer(() => context.retried(() => refOf(context))).pipe(map(observe), mergeAll());
  return releasedValues(context, recorded(value$));
}

/** `snapshot$` and `status$` show only requested namespaces. */
function request({ client }: Context): void {
  client.config.document$('main').subscribe().unsubscribe();
}

export function document(context: Context): Subscriber {
  return releasedValues(context, recorded(context.client.config.document$('main').pipe(map(effectiveIn))));
}

export function currentDocument(context: Context): Subscriber {
  return releasedValues(context, recorded(context.client.config.current$('main').pipe(map(effectiveIn))));
}

export function snapshot(context: Context): Subscriber {
  request(context);
  const value$ = context.client.config.snapshot$().pipe(map((views) => effectiveIn(views.get('main'))));
  return releasedValues(context, recorded(value$));
}

export function status(context: Context): Subscriber {
  request(context);
  let freshness: string | undefined;
  const release$ = context.client.config.status$.pipe(
    map((all) => {
      freshness = all.get('main')?.freshness.kind;
      const release = all.get('main')?.release ?? '';
      return release === '' ? unreleased : release;
    }),
  );
  const expected = (state: State): string => releaseOf(state, 'main') ?? unreleased;
  const subscriber = releasedValues(context, recorded(release$), expected);
  const mayBeKept = (): boolean => expected(context.history.last) === unreleased;
  return {
    ...subscriber,
    lag: () => (freshness === 'live' || mayBeKept() ? subscriber.lag() : `it stays ${freshness}`),
  };
}

export function refCurrent(context: Context): Subscriber {
  return ofRef(context, (ref) => ref.current$.pipe(map(effectiveOf)));
}

export function refChanges(context: Context): Subscriber {
  return ofRef(context, (ref) =>
    ref.changes$.pipe(
      map(({ current }) => current),
      startWith(ref.value),
      map(effectiveOf),
    ),
  );
}

export function refSelection(context: Context): Subscriber {
  return context.chance.chance(0.3) ? plainClass(context) : ofRef(context, (ref) => ref.select(effectiveOf));
}

/** If the values are stale at the call, `whenLive()` resolves only after every release from before the call. */
export function whenLive({ client: { config }, history, subscribedAt }: Context): Subscriber {
  const value$ = config.status$.pipe(
    take(1),
    map((all) => all.get('main')?.freshness.kind === 'stale' && config.current('main') !== undefined),
    map((isStale) =>
      isStale ? config.whenLive({ timeout: '10m' }).then(() => effectiveIn(config.current('main'))) : EMPTY,
    ),
    mergeAll(),
    filter((value) => value !== unreleased),
  );
  const recording = new Recording(value$);
  return {
    recording,
    mayEndWith: (end) => end === 'complete',
    wrongEmission: () => {
      const permitted = history.states.filter((state) => !isBefore(state, subscribedAt)).map(effectiveAt);
      const isRight = (value: string): boolean => permitted.includes(value) || permitted.includes(unreleased);
      return recording.values.every(isRight)
        ? undefined
        : `it resolved at ${recording.last}, before ${permitted[0]}`;
    },
    lag: () => 'it does not resolve',
  };
}
