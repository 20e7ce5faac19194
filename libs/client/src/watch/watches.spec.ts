import { type Observable } from 'rxjs';
import { describe, expect, it, vi } from 'vitest';
import { FakeWorld } from '../testing/fake-client.js';
import { type RevisionBatch } from './revision-batch.js';
import { type StateView } from './state.js';

const tell = (batch: RevisionBatch): string =>
  `${batch.revision} ${batch.cause}: ${batch.changes.map((c) => (c.type === 'put' ? `+${c.key}` : `-${c.key}`)).join(' ')}`;

describe('watches on a store', () => {
  it('P27 leads over a compaction by a list, with the deletes that happened unseen', async () => {
    const world = new FakeWorld();
    world.store.putKey('p/k/old', '1');
    world.store.putKey('p/k/kept', '1');
    const seen: string[] = [];
    const watching = world
      .client('p/')
      .watch.events('k/', { prefix: true })
      .subscribe((batch) => seen.push(tell(batch)));
    await world.clock.settle();
    world.store.putKey('p/k/new', '1');
    await world.clock.settle();
    world.store.partition();
    world.store.deleteKey('p/k/old');
    world.store.deleteKey('p/k/new');
    world.store.putKey('p/k/other', '1');
    world.store.compactTo(world.store.revision);
    world.store.putKey('p/k/kept', '2');
    world.store.heal();
    await world.clock.advance(1_000);
    world.store.deleteKey('p/k/kept');
    await world.clock.settle();
    expect(seen).toEqual([
      '4 change: +k/new',
      '8 resync: -k/old -k/new +k/kept +k/other',
      '9 change: -k/kept',
    ]);
    watching.unsubscribe();
    expect(world.store.watchers).toEqual([]);
    expect(world.clock.timers).toBe(0);
  });

  it('P27 reports a delete in a gap to a watch that filters out the put of that key', async () => {
    const world = new FakeWorld();
    const seen: string[] = [];
    world
      .client()
      .watch.events('k', { filter: ['delete'] })
      .subscribe((batch) => seen.push(tell(batch)));
    await world.clock.settle();
    world.store.putKey('k', '1');
    await world.clock.settle();
    world.store.cutStreams();
    world.store.deleteKey('k');
    world.store.compactTo(world.store.putKey('other', '1'));
    await world.clock.advance(1_000);
    expect(seen).toEqual(['4 resync: -k']);
  });

  it('P27 applies the key prefix to a baseline, and starts each subscription from that baseline', async () => {
    const world = new FakeWorld();
    world.store.putKey('p/k/kept', '1');
    const fromRevision = world.store.putKey('p/k/deleted', '1') + 1n;
    const baseline = ['k/kept', 'k/deleted'];
    const signals$ = world.client('p/').watch.open('k/', { prefix: true, fromRevision, baseline });
    const live = signals$.subscribe();
    await world.clock.settle();
    world.store.deleteKey('p/k/deleted');
    await world.clock.settle();
    live.unsubscribe();
    world.store.compactTo(world.store.putKey('other', '1'));
    const seen: string[] = [];
    signals$.subscribe((signal) => {
      if (signal.kind === 'batch') seen.push(tell(signal.batch));
    });
    await world.clock.settle();
    expect(seen).toEqual(['5 resync: -k/deleted']);
  });

  it.for(['in the future', 'the oldest retained one'] as const)(
    'P27 reports the delete of a delivered key after a compaction if the first revision is %s',
    async (start) => {
      const world = new FakeWorld();
      world.store.putKey('k/earlier', '1');
      world.store.compactTo(world.store.putKey('other', '1'));
      const fromRevision = start === 'in the future' ? 5n : 3n;
      const seen: RevisionBatch[] = [];
      world
        .client()
        .watch.events('k/', { prefix: true, fromRevision })
        .subscribe((batch) => seen.push(batch));
      await world.clock.settle();
      world.store.putKey('other', '2');
      world.store.putKey('k/kept', '1');
      world.store.putKey('k/deleted', '1');
      await world.clock.settle();
      world.store.cutStreams();
      world.store.deleteKey('k/deleted');
      world.store.compactTo(world.store.putKey('other', '3'));
      await world.clock.advance(1_000);
      expect(seen.map(tell).at(-1)).toBe('8 resync: -k/deleted +k/earlier +k/kept');
      expect(seen.at(-1)?.complete).toBe(true);
    },
  );

  it('P24 resumes after each lost stream without a gap or a duplicate', async () => {
    const world = new FakeWorld();
    const revisions: bigint[] = [];
    world
      .client()
      .watch.events('k')
      .subscribe((batch) => revisions.push(batch.revision));
    await world.clock.settle();
    for (let i = 0; i < 50; i += 1) {
      world.store.putKey('k', String(i));
      if (i % 7 === 3) await world.clock.settle();
      if (i % 11 === 5) world.store.cutStreams();
      if (i % 13 === 2) await world.clock.advance(700);
    }
    await world.clock.advance(5_000);
    expect(revisions).toEqual(Array.from({ length: 50 }, (_, i) => BigInt(i + 2)));
  });

  it('P25 moves the resume point with progress reports, so that a quiet watch survives a compaction', async () => {
    const world = new FakeWorld();
    const seen: string[] = [];
    world
      .client()
      .watch.events('k')
      .subscribe((batch) => seen.push(tell(batch)));
    await world.clock.settle();
    for (let i = 0; i < 5; i += 1) world.store.putKey('other', String(i));
    await world.clock.settle();
    world.store.sendProgress();
    world.store.compactTo(world.store.revision);
    world.store.cutStreams();
    await world.clock.advance(1_000);
    world.store.putKey('k', '1');
    await world.clock.settle();
    expect(seen).toEqual(['7 change: +k']);
  });

  it('P24 resumes without a gap when the first revision is 0n', async () => {
    const world = new FakeWorld();
    const seen: string[] = [];
    world
      .client()
      .watch.events('k', { fromRevision: 0n })
      .subscribe((batch) => seen.push(tell(batch)));
    await world.clock.settle();
    world.store.cutStreams();
    world.store.putKey('k', '1');
    await world.clock.advance(1_000);
    expect(seen).toEqual(['2 change: +k']);
  });

  it('forgets a deleted key although its filter omits deletes', async () => {
    const world = new FakeWorld();
    world
      .client()
      .watch.open('k', { filter: ['put'], auditEveryMs: 1_000 })
      .subscribe();
    await world.clock.settle();
    world.store.putKey('k', '1');
    world.store.deleteKey('k');
    world.store.putKey('other', '1');
    await world.clock.settle();
    world.store.sendProgress();
    await world.clock.advance(2_000);
    expect(world.warnings).toEqual([]);
  });

  it.for(['events', 'open'] as const)(
    '%s completes when its signal aborts, and watches no more',
    async (method) => {
      const world = new FakeWorld();
      const stop = new AbortController();
      let completed = false;
      const watch$: Observable<unknown> = world.client().watch[method]('k', { signal: stop.signal });
      watch$.subscribe({ complete: () => (completed = true) });
      await world.clock.settle();
      expect(world.store.watchers).toHaveLength(1);
      stop.abort();
      expect(completed).toBe(true);
      expect(world.store.watchers).toEqual([]);
    },
  );

  it('reads at most one key at its start if it does not track keys', async () => {
    const world = new FakeWorld();
    for (const key of ['k/a', 'k/b', 'k/c']) world.store.putKey(key, '1');
    const range = vi.spyOn(world.store, 'range');
    const seen: string[] = [];
    world
      .client()
      .watch.events('k/', { prefix: true, trackKeys: false })
      .subscribe((batch) => seen.push(tell(batch)));
    await world.clock.settle();
    world.store.putKey('k/d', '1');
    await world.clock.settle();
    expect(range.mock.calls.map(([{ limit }]) => limit)).toEqual([1n]);
    expect(seen).toEqual(['5 change: +k/d']);
  });

  it('lists long ranges page by page at one revision', async () => {
    const world = new FakeWorld();
    for (let i = 0; i < 2_500; i += 1) world.store.putKey(`k${String(i).padStart(4, '0')}`, 'v');
    const seen: RevisionBatch[] = [];
    world
      .client()
      .watch.events('k', { prefix: true, initial: true })
      .subscribe((batch) => seen.push(batch));
    await world.clock.settle();
    expect(seen[0]?.changes).toHaveLength(2_500);
    expect(seen[0]).toMatchObject({ cause: 'initial', complete: true, revision: 2_501n });
    // The first page has a thousand entries, and the rest fits into one more answer.
    expect(world.store.calls.filter((method) => method === 'range')).toHaveLength(2);
  });
});

describe('state', () => {
  const text = { decode: (bytes: Uint8Array) => Buffer.from(bytes).toString() };
  const show = (view: StateView<string>): string =>
    `${view.freshness.kind} ${view.revision} ${[...view.entries.values()].map((e) => `${e.key}=${e.value}`).join(' ')} (${[...view.changed].join(' ')})`;

  it('shows everything at one revision, what changed, and whether it is up to date', async () => {
    const world = new FakeWorld();
    world.store.putKey('s/a', '1');
    const seen: string[] = [];
    world
      .client()
      .watch.state('s/', { codec: text })
      .subscribe((view) => seen.push(show(view)));
    await world.clock.settle();
    world.store.putKey('s/b', '2');
    await world.clock.settle();
    world.store.cutStreams();
    world.store.deleteKey('s/a');
    await world.clock.advance(1_000);
    expect(seen).toEqual([
      'live 2 s/a=1 (s/a)',
      'live 3 s/a=1 s/b=2 (s/b)',
      'stale 3 s/a=1 s/b=2 ()',
      'live 3 s/a=1 s/b=2 ()',
      'live 4 s/b=2 (s/a)',
    ]);
  });

  it('P26 P27 leads to the content of a store that was replaced, keys that are gone included', async () => {
    const world = new FakeWorld();
    world.store.putKey('s/a', '1');
    world.store.putKey('s/b', '1');
    const seen: StateView<string>[] = [];
    world
      .client()
      .watch.state('s/', { codec: text })
      .subscribe((view) => seen.push(view));
    await world.clock.settle();
    world.store.replaceStore();
    world.store.putKey('s/b', 'new');
    await world.clock.advance(1_000);
    const last = seen.at(-1);
    expect(last && show(last)).toBe('live 2 s/b=new (s/a s/b)');
    expect(seen.find((view) => view.cause === 'store-replaced')?.changed).toEqual(new Set(['s/a', 's/b']));
  });

  it('keeps the last good version of a value that the codec refuses, and tells about it', async () => {
    const world = new FakeWorld();
    world.store.putKey('s/a', '{"v":1}');
    const invalid: string[] = [];
    const seen: unknown[] = [];
    const codec = { decode: (bytes: Uint8Array) => JSON.parse(Buffer.from(bytes).toString()) as unknown };
    world
      .client()
      .watch.state('s/', { codec, onInvalid: (entry) => invalid.push(entry.text) })
      .subscribe((view) => seen.push(view.entries.get('s/a')?.value));
    await world.clock.settle();
    world.store.putKey('s/a', '{broken');
    await world.clock.settle();
    expect(seen.at(-1)).toEqual({ v: 1 });
    expect(invalid).toEqual(['{broken']);
  });

  it('names all keys in the first view of a late subscriber, and only the changed ones afterwards', async () => {
    const world = new FakeWorld();
    const state$ = world.client().watch.state('s/');
    world.store.putKey('s/a', '1');
    state$.subscribe();
    await world.clock.settle();
    world.store.putKey('s/b', '1');
    await world.clock.settle();
    const late: string[] = [];
    state$.subscribe(({ cause, changed }) => late.push(`${cause} ${[...changed].join(' ')}`));
    world.store.putKey('s/c', '1');
    await world.clock.settle();
    expect(late).toEqual(['initial s/a s/b', 'change s/c']);
  });

  it('applies a change of a replaced store at the revision that a kept value had in the former one', async () => {
    const world = new FakeWorld();
    const values: unknown[] = [];
    world.store.putKey('other', '');
    world.store.putKey('s/a', 'same');
    world
      .client()
      .watch.state('s/', { codec: text, equals: Object.is })
      .subscribe(({ entries }) => values.push(entries.get('s/a')?.value));
    await world.clock.settle();
    world.store.replaceStore();
    world.store.putKey('s/a', 'same');
    await world.clock.advance(1_000);
    world.store.putKey('s/a', 'new');
    await world.clock.settle();
    expect(values.at(-1)).toBe('new');
  });

  it('is shared, replays the newest view, and stays warm for a while after the last subscriber', async () => {
    const world = new FakeWorld();
    const client = world.client();
    const state$ = client.watch.state('s/', { codec: text, keepWarm: '5s' });
    const first = state$.subscribe();
    await world.clock.settle();
    const late: string[] = [];
    const second = client.watch
      .state('s/', { codec: text, keepWarm: '5s' })
      .subscribe((view) => late.push(show(view)));
    expect(late).toEqual(['live 1  ()']);
    expect(world.store.watchers).toHaveLength(1);
    first.unsubscribe();
    second.unsubscribe();
    await world.clock.advance(4_999);
    expect(world.store.watchers).toHaveLength(1);
    await world.clock.advance(1);
    expect(world.store.watchers).toEqual([]);
    expect(world.clock.timers).toBe(0);
    state$.subscribe();
    await world.clock.settle();
    expect(world.store.watchers).toHaveLength(1);
  });
});
