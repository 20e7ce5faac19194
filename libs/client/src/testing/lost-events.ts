import { type FakeStore } from '../memory/fake-store.js';

/** Makes the streams of the store drop all events on these keys, like a faulty server. */
export function loseEvents(store: FakeStore, keys: ReadonlySet<string>): void {
  const { watch } = store;
  store.watch = (observer) =>
    watch.call(store, {
      next: (response) => {
        const events = response.events.filter((event) => !keys.has(event.kv?.key.toString() ?? ''));
        if (events.length > 0 || response.events.length === 0) observer.next({ ...response, events });
      },
      error: (error) => observer.error(error),
    });
}
