import { mkdtempSync } from 'node:fs';
import { rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import {
  type CachedState,
  type CacheStore,
  type ClientWarning,
  fileCache,
  grpcTransport,
  latest,
  op,
  type RevisionBatch,
  type StateView,
  type TransportFactory,
} from '@conclave/client';
import { etcdserverpb } from '@conclave/protocol';
import { filter, firstValueFrom, type Observable, ReplaySubject, Subject, take, toArray } from 'rxjs';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { type Fixture } from '../../members/member-fixture.js';
import { quickTargets } from '../../members/targets.js';
import { Relay } from '../../members/relay.js';
import { ownMember, shareMembers } from './test-members.js';

const sharedMember = shareMembers();

async function lineTo(fixture: Fixture): Promise<Relay> {
  const line = await Relay.to(fixture.member.clientPort);
  onTestFinished(() => line.close());
  return line;
}

/** Records all values, and can wait for a certain one. */
function record<T>(values$: Observable<T>) {
  const seen = new ReplaySubject<T>();
  values$.subscribe(seen);
  const all: T[] = [];
  seen.subscribe({ next: (value) => all.push(value), error: () => undefined });
  return { all, until: (wanted: (value: T) => boolean) => firstValueFrom(seen.pipe(filter(wanted))) };
}

/** The usual transport, which also passes every answer on a watch stream to `show`. */
function listening(show: (response: etcdserverpb.WatchResponse) => void): TransportFactory {
  return (endpoint, options) => {
    const made = grpcTransport(endpoint, options);
    const stream = made.stream.bind(made);
    made.stream = (path, call, observer) =>
      stream(path, call, {
        message: (bytes) => {
          if (path.endsWith('/Watch')) show(etcdserverpb.WatchResponse.decode(bytes));
          observer.message(bytes);
        },
        end: (error) => observer.end(error),
      });
    return made;
  };
}

const names = (batch: RevisionBatch) => batch.changes.map((change) => `${change.type} ${change.key}`);
const text = { decode: (bytes: Uint8Array) => Buffer.from(bytes).toString() };
const show = (view: StateView<string>): string =>
  `${view.cause} ${view.freshness.kind} ${[...view.entries.values()].map((e) => `${e.key}=${e.value}`).join(' ')} (${[...view.changed].sort().join(' ')})`;

class MemoryCache implements CacheStore {
  readonly states = new Map<string, CachedState>();
  private told: (state: CachedState) => void = () => undefined;
  /** Resolves with the first state that is saved. */
  readonly saved = new Promise<CachedState>((resolve) => (this.told = resolve));
  load(id: readonly string[]): Promise<CachedState | undefined> {
    return Promise.resolve(this.states.get(id.join()));
  }
  save(id: readonly string[], state: CachedState): Promise<void> {
    this.states.set(id.join(), state);
    this.told(state);
    return Promise.resolve();
  }
}

describe.each(quickTargets)('watch of the SDK on %s', (kind) => {
  it('delivers a transaction as one batch, deletes with their old values, from a past revision on', async () => {
    const client = (await sharedMember(kind)).client();
    const { revision } = await client.kv.put('w/a', '1');
    await client.kv.txn().do(op.put('w/a', '2'), op.put('w/b', '1'), op.put('other', '1')).commit();
    await client.kv.delete('w/a');
    const batches = await firstValueFrom(
      client.watch
        .events('w/', { prefix: true, fromRevision: revision, prevKv: true })
        .pipe(take(3), toArray()),
    );
    expect(batches.map((batch) => batch.revision)).toEqual([revision, revision + 1n, revision + 2n]);
    expect(batches.map(names)).toEqual([['put w/a'], ['put w/a', 'put w/b'], ['delete w/a']]);
    expect(batches[2]?.changes[0]).toMatchObject({ prev: Buffer.from('2') });
    expect(batches[1]?.changes.map((change) => change.type === 'put' && change.created)).toEqual([
      false,
      true,
    ]);
  });

  it('errors on what no server accepts', async () => {
    const client = (await sharedMember(kind)).client();
    const bad$ = client.watch.events('b', { rangeEnd: 'a', fromRevision: 1n, trackKeys: false });
    await expect(firstValueFrom(bad$)).rejects.toMatchObject({ code: 'invalid-argument' });
  });

  it('P24 resumes over kill -9 and restart without a gap and without a duplicate', async () => {
    const fixture = await ownMember(kind);
    const client = fixture.client({ requestTimeout: '30s' });
    const { revision } = await client.kv.put('n', '0');
    const watch = record(client.watch.events('n', { fromRevision: revision }));
    const state = record(client.watch.state('n', { codec: text }));
    for (let round = 0; round < 3; round += 1) {
      for (let i = 0; i < 20; i += 1) await client.kv.put('n', `${round}.${i}`);
      const shows = (freshness: string) =>
        state.until((view) => show(view).includes(`${freshness} n=${round}.19 `));
      // Later rounds crash while events may still be in flight.
      if (round === 0) await shows('live');
      await fixture.crashAndRestart(async () => {
        if (round === 0) await shows('stale');
      });
      await client.kv.get('n');
    }
    const last = await client.kv.put('n', 'last');
    await watch.until((batch) => batch.revision === last.revision);
    const revisions = watch.all.map((batch) => batch.revision);
    expect(revisions).toEqual(
      Array.from({ length: Number(last.revision - revision) + 1 }, (_, i) => revision + BigInt(i)),
    );
    expect(watch.all.every((batch) => batch.cause === 'change')).toBe(true);
    await client.kv.put('n2', 'new');
    await state.until((view) => show(view).includes('live n=last n2=new '));
  });

  it('P25 puts fragmented responses together by revision', async () => {
    const client = (await sharedMember(kind)).client();
    const value = Buffer.alloc(900_000, 7);
    const { revision } = await client.kv.put('f/0', value);
    for (let i = 1; i < 5; i += 1) await client.kv.put(`f/${i}`, value);
    const half = value.subarray(0, 600_000);
    await client.kv.txn().do(op.put('f/5', half), op.put('f/6', half)).commit();
    const batches = await firstValueFrom(
      client.watch.events('f/', { prefix: true, fromRevision: revision }).pipe(take(6), toArray()),
    );
    expect(batches.map((batch) => batch.changes.length)).toEqual([1, 1, 1, 1, 1, 2]);
    expect(batches.map((batch) => batch.revision)).toEqual([0n, 1n, 2n, 3n, 4n, 5n].map((i) => revision + i));
  });

  it('P25 delivers one big revision whole, although its answer comes in fragments, over lost connections', async () => {
    const fixture = await ownMember(kind, ['--max-request-bytes=4194304']);
    const line = await lineTo(fixture);
    const near = fixture.client({ requestTimeout: '30s' });
    let fragments = 0;
    const transport = listening((response) => {
      if (response.fragment) fragments += 1;
    });
    const far = fixture.client({ endpoints: [line.address], requestTimeout: '30s', transport });
    const keys = Array.from({ length: 24 }, (_, n) => `b/${String(n).padStart(2, '0')}`);
    const write = async (round: number): Promise<bigint> => {
      const value = Buffer.alloc(150_000, round);
      return (
        await near.kv
          .txn()
          .do(...keys.map((key) => op.put(key, value)))
          .commit()
      ).revision;
    };
    const first = await write(0);
    // Together with the previous values, an answer has 7.2 MB. That is more than a server sends in one
    // message.
    const watch = record<RevisionBatch>(
      far.watch.events('b/', { prefix: true, fromRevision: first, prevKv: true }),
    );
    let last = first;
    for (let round = 1; round < 8; round += 1) {
      last = await write(round);
      // The events of this transaction are still on their way.
      if (round % 2 === 1) {
        line.cut();
        line.restore();
      }
    }
    await watch.until((batch) => batch.revision === last);
    expect(fragments).toBeGreaterThan(0);
    expect(watch.all.map(({ revision }) => revision)).toEqual(
      Array.from({ length: 8 }, (_, n) => first + BigInt(n)),
    );
    for (const { changes, cause } of watch.all) {
      expect(cause).toBe('change');
      expect(changes.map(({ key }) => key).sort()).toEqual(keys);
      expect(new Set(changes.map((change) => change.type === 'put' && change.value[0])).size).toBe(1);
    }
  });

  it('P27 starts from a compacted revision with a list', async () => {
    const client = (await sharedMember(kind)).client();
    await client.kv.put('k', '1');
    await client.kv.put('k', '2');
    const { revision } = await client.kv.put('j', '3');
    await client.kv.compact(revision);
    const watch = record(client.watch.events('', { prefix: true, fromRevision: 2n }));
    const batch = await watch.until(() => true);
    expect(batch).toMatchObject({ cause: 'resync', complete: true, revision });
    expect(names(batch).sort()).toEqual(['put j', 'put k']);
    const next = await client.kv.delete('k');
    expect(names(await watch.until((other) => other.revision === next.revision))).toEqual(['delete k']);
  });

  it('P27 leads a state over a compaction that it missed, deletes included, and tells what changed', async () => {
    const fixture = await sharedMember(kind);
    const line = await lineTo(fixture);
    const near = fixture.client();
    const far = fixture.client({ endpoints: [line.address] });
    for (const key of ['s/gone', 's/kept', 's/same']) await near.kv.put(key, '1');
    const state = record(far.watch.state('s/', { codec: text }));
    await state.until((view) => view.entries.size === 3);
    const watch = record(far.watch.events('s/', { prefix: true, initial: true }));
    await watch.until((batch) => batch.cause === 'initial');
    const { revision } = await near.kv.put('s/seen', '1');
    await watch.until((batch) => batch.revision === revision);
    await state.until((view) => view.revision === revision);
    line.cut();
    await near.kv.delete('s/gone');
    await near.kv.put('s/kept', '2');
    await near.kv.put('s/new', '1');
    const last = await near.kv.put('other', '1');
    await near.kv.compact(last.revision);
    line.restore();
    const resync = await state.until((view) => view.cause === 'resync');
    expect(show(resync)).toBe('resync live s/kept=2 s/new=1 s/same=1 s/seen=1 (s/gone s/kept s/new)');
    expect(resync.entries.get('s/same')).toBe(state.all[0]?.entries.get('s/same'));
    expect(state.all.map((view) => view.freshness.kind)).toContain('stale');
    const missed = await watch.until((batch) => batch.revision > revision);
    expect(missed).toMatchObject({ cause: 'resync', complete: false, revision: last.revision });
    expect(names(missed)).toEqual(['delete s/gone', 'put s/kept', 'put s/new']);
    const next = await near.kv.delete('s/new');
    expect(names(await watch.until((batch) => batch.revision === next.revision))).toEqual(['delete s/new']);
  });

  it('P26 leads a state to a wiped store, and shows no cache of the old one afterwards', async () => {
    const fixture = await ownMember(kind);
    const cache = new MemoryCache();
    const warnings: ClientWarning[] = [];
    const onWarning = (warning: ClientWarning): void => void warnings.push(warning);
    const client = fixture.client({ requestTimeout: '30s', onWarning });
    for (let n = 0; n < 5; n += 1) await client.kv.put('s/old', String(n));
    const state = record(client.watch.state('s/', { codec: text, cache }));
    await state.until((view) => view.entries.size === 1);
    const holder = fixture.client({ requestTimeout: '30s' });
    const handle = await holder.locks.mutex('m', { ttl: '60s' }).acquire();
    const watch = record(holder.watch.events('s/', { prefix: true, initial: true }));
    await watch.until((batch) => batch.cause === 'initial');
    await fixture.crashAndRestart(() => rm(fixture.member.dataDirectory, { recursive: true }));
    const batch = await watch.until(({ cause }) => cause !== 'initial');
    expect(batch).toMatchObject({ cause: 'store-replaced', complete: true });
    expect(names(batch)).toEqual(['delete s/old']);
    expect(handle.isHeld()).toBe(false);
    const replaced = await state.until((view) => view.cause === 'store-replaced');
    expect(show(replaced)).toBe('store-replaced live  (s/old)');
    await client.kv.put('s/new', '1');
    expect(show(await state.until((view) => view.entries.size === 1 && view.entries.has('s/new')))).toBe(
      'change live s/new=1 (s/new)',
    );
    await cache.saved;
    const old = new MemoryCache();
    for (const [id, state] of cache.states) old.states.set(id, { ...state, clusterId: 1n });
    const again = record(client.watch.state('s/', { codec: text, cache: old }));
    await again.until((view) => view.freshness.kind === 'live');
    expect(again.all.map((view) => view.freshness.kind)).not.toContain('cached');
    expect(warnings.map(({ code }) => code)).toContain('cache-unusable');
  });

  it('starts a state from the cache while no member answers', async () => {
    const fixture = await sharedMember(kind);
    const directory = mkdtempSync(join(tmpdir(), 'sdk-state-'));
    onTestFinished(() => rm(directory, { recursive: true }));
    const cache = fileCache({ directory });
    const line = await lineTo(fixture);
    const first = fixture.client({ endpoints: [line.address] });
    await first.kv.put('s/a', '1');
    const before = record(first.watch.state('s/', { codec: text, cache }));
    await before.until((view) => view.entries.size === 1);
    await first.close();
    const id = ['state', 's/*'];
    const saved = await vi.waitUntil(() => cache.load(id), 30_000);
    expect(saved.entries.map(({ key }) => key)).toEqual(['s/a']);
    line.cut();
    const second = fixture.client({ endpoints: [line.address], requestTimeout: '30s' });
    // A late write would race with the removal of the directory.
    const readOnly: CacheStore = { load: (key) => cache.load(key), save: () => Promise.resolve() };
    const state = record(second.watch.state('s/', { codec: text, cache: readOnly }));
    expect(show(await state.until(() => true))).toBe('initial cached s/a=1 (s/a)');
    line.restore();
    await state.until((view) => view.freshness.kind === 'live');
  });

  it('P33 gives a slow loop the newest change of each key, and a slow subscriber the newest state', async () => {
    const fixture = await sharedMember(kind);
    const client = fixture.client();
    const { revision } = await client.kv.put('i/a', '0');
    const state = client.watch.state('i/', { codec: text });
    const iterator = client.watch
      .iterate('i/', { prefix: true, fromRevision: revision, highWaterMark: 4 })
      [Symbol.asyncIterator]();
    const views = latest(state)[Symbol.asyncIterator]();
    await iterator.next();
    await views.next();
    let last = revision;
    for (let n = 1; n <= 40; n += 1)
      last = (await client.kv.put(n % 2 === 0 ? 'i/a' : 'i/b', String(n))).revision;
    const kept = record(state);
    await kept.until((view) => view.revision === last);
    const told = new Map<string, string>();
    let batches = 0;
    for (let at = revision; at < last;) {
      const { value } = await iterator.next();
      if (value === undefined) throw new Error('the watch has ended');
      batches += 1;
      at = value.revision;
      for (const change of value.changes)
        if (change.type === 'put') told.set(change.key, String(change.value));
    }
    expect([...told].sort()).toEqual([
      ['i/a', '40'],
      ['i/b', '39'],
    ]);
    expect(batches).toBeLessThan(40);
    expect((await views.next()).value?.entries.get('i/a')?.value).toBe('40');
    await iterator.return?.();
    await views.return?.();
  });

  it('finds nothing lost where nothing was lost, however often it looks, under writes', async () => {
    const fixture = await sharedMember(kind);
    const warnings: ClientWarning[] = [];
    let reads = 0;
    const looked = new Subject<void>();
    const count = (_name: string, { method }: Readonly<Record<string, string>>): void => {
      if (method === 'KV/Range' && (reads += 1) === 5) looked.next();
    };
    const client = fixture.client({
      onWarning: (warning) => void warnings.push(warning),
      telemetry: { meter: { count, measure: () => undefined } },
    });
    const hasLooked = firstValueFrom(looked);
    const state = record(client.watch.state('a/', { codec: text, resyncEvery: '5ms' }));
    await state.until(() => true);
    let last = 0n;
    for (let n = 0; n < 400; n += 1) {
      const key = `a/${n % 10}`;
      last =
        n % 7 === 0 ? (await client.kv.delete(key)).revision : (await client.kv.put(key, String(n))).revision;
      if (n % 100 === 99) await client.kv.compact(last);
    }
    await state.until((view) => view.revision >= last);
    await hasLooked;
    expect(warnings).toEqual([]);
    expect(state.all.filter((view) => view.cause !== 'change')).toHaveLength(1);
  });

  it('shows ten thousand keys as one state, and each change of it alone', async () => {
    const fixture = await sharedMember(kind);
    const client = fixture.client({ requestTimeout: '30s' });
    for (let page = 0; page < 100; page += 1) {
      const keys = Array.from({ length: 100 }, (_, n) => `n/${String(page * 100 + n).padStart(5, '0')}`);
      await client.kv
        .txn()
        .do(...keys.map((key) => op.put(key, 'v')))
        .commit();
    }
    const state = record(client.watch.state('n/', { codec: text }));
    const first = await state.until(() => true);
    expect(first.entries.size).toBe(10_000);
    const { revision } = await client.kv.put('n/05000', 'w');
    const next = await state.until((view) => view.revision === revision);
    expect(next.changed).toEqual(new Set(['n/05000']));
    expect([...next.entries.values()].filter((entry) => first.entries.get(entry.key) !== entry)).toHaveLength(
      1,
    );
  });
});
