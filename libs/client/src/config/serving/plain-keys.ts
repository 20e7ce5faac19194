import { type ConfigValue, unflatten } from '@conclave/config-model';
import { distinctUntilChanged, Observable, ReplaySubject, share, takeUntil } from 'rxjs';
import { type Stop } from '../../base/stop.js';
import { aborted$ } from '../../watch/aborted.js';
import { delayed$ } from '../../watch/delayed.js';
import { type WatchSignal } from '../../watch/resuming-watch.js';
import { type Codec, type StateView } from '../../watch/state.js';
import { type DocumentView, type ValueOrigin } from '../model/document-view.js';
import { textOf } from '../receiving/release-choice.js';
import { type KeysDependencies, retriedKeys } from './retried-keys.js';

/**
 * Turns the plain keys under a prefix into a document of properties. The rest of each key is the path, and
 * its value is text.
 */
export function plainDocument(
  prefix: string,
  state: Pick<StateView<Uint8Array>, 'entries' | 'revision' | 'freshness'>,
): DocumentView {
  const values = new Map<string, ConfigValue>();
  const origins = new Map<string, ValueOrigin>();
  for (const { key, value } of state.entries.values()) {
    values.set(key.slice(prefix.length), textOf(value));
    origins.set(key.slice(prefix.length), { source: 'server' });
  }
  return Object.freeze({
    namespace: prefix,
    exists: values.size > 0,
    release: '',
    sha256: '',
    format: 'properties' as const,
    values,
    origins,
    tree: treeOf(values),
    text: '',
    revision: state.revision,
    freshness: state.freshness,
  });
}

/** A key that is no valid path has no place in the tree. It can only be found by its whole name. */
function treeOf(values: ReadonlyMap<string, ConfigValue>) {
  return unflatten(new Map([...values].filter(([path]) => /^(?:[^\\]|\\[\\.])*$/.test(path))));
}

/** How long a value is watched after the last subscriber has left. */
const keepWarmMs = 5_000;

/**
 * The value of one key, or the default while the store does not have the key. It emits nothing until it can read the
 * key, and never errors. The subscribers of one observable share a watch and get the newest value on subscription.
 */
export function plainValue<T>(
  key: string,
  signals$: Observable<WatchSignal>,
  options: { readonly codec?: Codec<T> | undefined; readonly default: T },
  context: KeysDependencies & { readonly closed: Stop },
): Observable<T> {
  const value$ = new Observable<T>((subscriber) => {
    return retriedKeys(signals$, context, { keys: key }).subscribe({
      next: (signal) => {
        if (signal.kind !== 'batch') return;
        const change = signal.batch.changes.at(-1);
        // After a compaction, a batch is the difference to the known state, and is empty if the key has not changed.
        if (change === undefined && !signal.batch.complete) return;
        if (change?.type !== 'put') return subscriber.next(options.default);
        const decoded = decodedOr(options.codec, change.value, change.key);
        if (decoded !== undefined) return subscriber.next(decoded.value);
        // The codec's error is left out, because it can quote the value.
        const message = `the codec cannot decode the value of '${key}', so it is not emitted; correct the value`;
        context.warn({ code: 'release-rejected', message });
      },
      complete: () => subscriber.complete(),
    });
  });
  return value$.pipe(
    takeUntil(aborted$(context.closed)),
    distinctUntilChanged(),
    share({
      connector: () => new ReplaySubject<T>(1),
      resetOnRefCountZero: () => delayed$(context.clock, keepWarmMs),
    }),
  );
}

function decodedOr<T>(
  codec: Codec<T> | undefined,
  value: Uint8Array,
  key: string,
): { readonly value: T } | undefined {
  try {
    return { value: codec === undefined ? (textOf(value) as T) : codec.decode(value, key) };
  } catch {
    return undefined;
  }
}
