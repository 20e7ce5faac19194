import { once } from 'node:events';
import { Socket } from 'node:net';
import { PassThrough, Readable, Transform, Writable } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import { createGzip } from 'node:zlib';
import { StreamableFile } from '@nestjs/common';
import { defer, lastValueFrom, Subject, toArray } from 'rxjs';
import { beforeEach, describe, expect, it, vi } from 'vitest';
import { pause } from '../base/cancellation.js';
import { type ConclaveClient, currentLock, type LockHandle, type RunOptions } from '../index.js';
import { FakeWorld } from '../testing/fake-client.js';
import { outcomeOf } from '../testing/outcome.js';

let world: FakeWorld;
let client: ConclaveClient;
let lock: LockHandle;
/** Whether the lock was held during the source's cleanup. */
let cleanups: boolean[];
let stepMs: number;

beforeEach(() => {
  world = new FakeWorld();
  client = world.client();
  cleanups = [];
  stepMs = 0;
});

const isLocked = (): boolean => world.store.keys().length > 0;

function locked<T>(create: () => T, options?: RunOptions): Promise<T> {
  return client.locks.mutex('export').run(async (handle) => {
    lock = handle;
    return create();
  }, options);
}

/** Streams also need turns of the event loop. */
async function pass(ms = 0): Promise<void> {
  await world.clock.settle();
  await world.clock.advance(ms);
  await world.clock.settle();
}

const rowCount = 100;

function* syncRows(): Generator<number> {
  try {
    for (let row = 0; row < rowCount; row += 1) yield row;
  } finally {
    cleanups.push(isLocked());
  }
}

async function* rows(): AsyncGenerator<number> {
  for (const row of syncRows()) {
    if (stepMs > 0) await pause(world.clock, stepMs);
    yield row;
  }
}

type Rows = Iterable<number> | AsyncIterable<number>;

/** Its `next` reads one row. */
async function* readerOf(result: Rows | StreamableFile): AsyncGenerator<number> {
  yield* (result instanceof StreamableFile ? result.getStream() : result) as Rows;
}

const asyncKinds: [string, () => Rows | StreamableFile][] = [
  ['an async generator', rows],
  ['a stream', () => Readable.from(rows())],
  ['a Transform', () => Readable.from(rows()).compose(new PassThrough({ objectMode: true }))],
  ['a StreamableFile', () => new StreamableFile(Readable.from(rows()))],
  ['a web stream', () => ReadableStream.from(rows())],
];

describe.for([['a generator', syncRows], ...asyncKinds] as typeof asyncKinds)('%s from run', ([, create]) => {
  it('holds the lock until its end', async () => {
    const reader = readerOf(await locked(create));
    await pass(4_900);
    for (let row = 0; row < 3; row += 1) {
      expect((await reader.next()).value).toBe(row);
      await pass(59_000);
      expect(isLocked()).toBe(true);
    }
    expect(await Readable.from(reader).toArray()).toHaveLength(rowCount - 3);
    expect([await locked(() => 'next', { wait: 0 }), cleanups, world.warnings]).toEqual(['next', [true], []]);
  });

  it('releases the lock when the reader leaves early', async () => {
    for await (const row of readerOf(await locked(create))) if (row === 1) break;
    await pass();
    expect([isLocked(), cleanups]).toEqual([false, [true]]);
  });

  it('releases the lock if it is unread for its first 5 s, and then throws', async () => {
    const result = await locked(create);
    await pass(5_000);
    expect([isLocked(), lock.signal.aborted]).toEqual([false, true]);
    await expect(readerOf(result).next()).rejects.toThrow(
      /under lock 'export' cannot be read.*its first 5 s/,
    );
  });

  it('releases the lock if it is unread for a minute, and then throws', async () => {
    const reader = readerOf(await locked(create));
    await reader.next();
    await pass(60_000);
    expect([isLocked(), cleanups]).toEqual([false, [true]]);
    await expect(reader.next()).rejects.toMatchObject({ code: 'not-held' });
  });

  it.for([
    ['an expired lease', async () => (world.store.expireLease(lock.leaseId), pass(6_000))],
    ['a blocked event loop', async () => world.clock.stall(16_000)],
  ] as const)('throws after %s', async ([, lose]) => {
    const reader = readerOf(await locked(create));
    await reader.next();
    await pass();
    await lose();
    await expect(reader.next()).rejects.toMatchObject({ code: 'lock-lost' });
  });
});

describe.for(asyncKinds)('%s with a slow source', ([, create]) => {
  beforeEach(() => void (stepMs = 200_000));

  it('keeps the lock while its reader waits', async () => {
    const reader = readerOf(await locked(create));
    for (const row of [0, 1]) {
      const step = outcomeOf(reader.next());
      await pass(stepMs);
      expect([step.value?.value, isLocked()]).toEqual([row, true]);
    }
  });

  it('passes the lock on after maxHold and abortGrace, and fails the waiting reader', async () => {
    const step = outcomeOf(readerOf(await locked(create, { maxHold: '10s' })).next());
    await pass(10_000);
    await pass(5_000);
    expect(isLocked()).toBe(false);
    // A Node.js stream emits its error only when its source has closed.
    await pass(stepMs);
    expect(step.error).toMatchObject({ name: 'HoldLimitError' });
  });
});

describe('a running step', () => {
  const step = (): Promise<void> => pause(world.clock, stepMs);
  const streams: [string, () => Readable][] = [
    ['a stream of a generator', () => Readable.from(rows())],
    [
      'a transform',
      () =>
        Readable.from(['row']).pipe(
          new Transform({ transform: (_row, _encoding, done) => void step().then(() => done()) }),
        ),
    ],
    [
      'a flush',
      () => Readable.from([]).pipe(new Transform({ flush: (done) => void step().then(() => done()) })),
    ],
    ['an async read', () => new Readable({ read: step as () => void })],
  ];
  const read = async (create: () => Readable): Promise<Readable> =>
    (await locked(create)).on('error', () => undefined).resume();

  async function expectLockUntilStepEnds(): Promise<void> {
    await pass(stepMs - 1);
    expect(isLocked()).toBe(true);
    await pass(1);
    expect(isLocked()).toBe(false);
  }

  beforeEach(() => void (stepMs = 200_000));

  it.for(streams)('of %s keeps the lock after close()', async ([, create]) => {
    await read(create);
    await pass();
    void client.close();
    await expectLockUntilStepEnds();
  });

  it.for(streams)('of %s keeps the lock after the reader has destroyed the stream', async ([, create]) => {
    stepMs = 50_000;
    const stream = await read(create);
    await pass();
    stream.destroy();
    await expectLockUntilStepEnds();
  });

  it('of a destroyed stream that never calls back keeps the lock only as an unread stream does', async () => {
    const stream = await read(() =>
      Readable.from(['row']).pipe(new Transform({ transform: () => undefined })),
    );
    await pass();
    stream.destroy();
    await pass(65_000);
    expect(isLocked()).toBe(false);
  });

  it('of zlib does not delay the release', async () => {
    const gzip = await locked(() => createGzip({ level: 0 }));
    gzip.write(Buffer.alloc(1_000_000));
    await once(gzip, 'readable');
    gzip.destroy();
    await pass();
    expect(isLocked()).toBe(false);
  });

  it('of an Observable keeps the lock after close()', async () => {
    const result = outcomeOf(lastValueFrom(await locked(() => defer(step))));
    void client.close();
    await expectLockUntilStepEnds();
    expect(result.error).toMatchObject({ code: 'lock-lost' });
  });

  it.for([
    ['a drain that the user has set', { drain: '10s' }, (): void => undefined],
    ['the end of the lease', {}, (): void => void world.store.expireLease(lock.leaseId)],
  ] as const)('of an Observable is unsubscribed after close() at %s', async ([, options, end]) => {
    const source$ = new Subject<number>();
    outcomeOf(lastValueFrom(await locked(() => source$.asObservable())));
    void client.close(options);
    await pass(8_000);
    expect([isLocked(), source$.observed]).toEqual([true, true]);
    end();
    await pass(20_000);
    expect([isLocked(), source$.observed]).toEqual([false, false]);
  });
});

describe('a stream from run', () => {
  it.for<[string, (stream: Readable) => unknown]>([
    ['emits an error', (stream) => stream.emit('error', new Error('no such table'))],
    ['is destroyed', (stream) => stream.destroy()],
  ])('releases the lock when it %s while it flows, without a close event', async ([, fail]) => {
    const stream = await locked(() => new PassThrough({ emitClose: false }));
    fail(stream.on('error', () => undefined).resume());
    await pass();
    expect([isLocked(), stream.destroyed]).toEqual([false, true]);
  });

  it('stays the same object, so the caller can write to a Transform', async () => {
    const transform = new PassThrough();
    expect(await locked(() => transform)).toBe(transform);
    transform.end('row');
    await pass(1_000);
    expect(isLocked()).toBe(true);
    expect((await transform.toArray()).join()).toBe('row');
    await pass();
    expect(isLocked()).toBe(false);
  });

  it('releases the lock a minute after an aborted download', async () => {
    const response = new Writable({ objectMode: true, write: (_row, _encoding, done) => done() });
    (await locked(() => new PassThrough())).pipe(response);
    await pass(200_000);
    response.destroy();
    await pass(59_000);
    expect(isLocked()).toBe(true);
    await pass(1_000);
    expect(isLocked()).toBe(false);
  });

  it('counts an iterator that wants no more as unread, even if the source is idle', async () => {
    const stream = await locked(() => new PassThrough());
    stream.write('row');
    await stream[Symbol.asyncIterator]().next();
    await pass(60_000);
    expect(isLocked()).toBe(false);
  });

  it('counts a listener that waits for the next chunk as a reader', async () => {
    const stream = await locked(() => new PassThrough());
    stream.on('readable', () => void stream.read()).write('row');
    await pass(200_000);
    expect(isLocked()).toBe(true);
  });

  it('reports its failure to a reader that comes later', async () => {
    const stream = await locked(() => new PassThrough().end('row'));
    await pass(5_000);
    expect(stream.read()).toBeNull();
    await expect(once(stream, 'end')).rejects.toMatchObject({ code: 'not-held' });
    await expect(pipeline(stream, new PassThrough())).rejects.toMatchObject({ code: 'not-held' });
  });

  it("passes on the source's error, and releases the lock", async () => {
    const stream = await locked(() => new PassThrough());
    await expect(stream.destroy(new Error('no such table')).toArray()).rejects.toThrow('no such table');
    await pass();
    expect(isLocked()).toBe(false);
  });

  it('lets a listener of its end request the lock again', async () => {
    const stream = await locked(() => Readable.from(rows()));
    const next = new Promise((resolve) => stream.on('end', () => resolve(locked(() => 'next', { wait: 0 }))));
    stream.resume();
    expect(await next).toBe('next');
  });

  it('aborts the response of a StreamableFile after a loss, whatever its error handler does', async () => {
    const file = await locked(() => new StreamableFile(new PassThrough()).setErrorHandler(() => undefined));
    const response = {
      headersSent: true,
      destroyed: false,
      statusCode: 200,
      send() {},
      end() {},
      destroy: vi.fn(),
    };
    file
      .getStream()
      .resume()
      .once('error', (error) => file.errorHandler(error, response));
    world.store.expireLease(lock.leaseId);
    await pass(6_000);
    expect(response.destroy).toHaveBeenCalled();
  });
});

describe('the source of a lazy result', () => {
  async function* lockNames(): AsyncGenerator<unknown> {
    yield currentLock()?.names[0];
    yield await locked(() => 'nested').catch((error: Error) => error.name);
  }

  it.for([lockNames, () => Readable.from(lockNames())])('runs as the holder (%#)', async (create) => {
    expect(await Readable.from(await locked<AsyncIterable<unknown>>(create)).toArray()).toEqual([
      'export',
      'DeadlockError',
    ]);
  });
});

it('an Observable from run holds the lock until it completes', async () => {
  const source$ = new Subject<number>();
  const values = lastValueFrom((await locked(() => source$.asObservable())).pipe(toArray()));
  await pass(200_000);
  source$.next(1);
  expect(isLocked()).toBe(true);
  source$.complete();
  expect([await values, isLocked()]).toEqual([[1], false]);
});

it.for<[string, () => unknown]>([
  ['a socket', () => new Socket()],
  ['a Subject', () => new Subject()],
  ['a writable stream', () => new Writable()],
  ['a closed stream', () => new PassThrough().destroy()],
  ['a file from a buffer', () => new StreamableFile(Buffer.from('row'))],
  ['a collection', () => new Map()],
  ['null', () => null],
])('%s from run holds no lock', async ([, create]) => {
  const result = create();
  expect(await locked(() => result)).toBe(result);
  expect([isLocked(), world.warnings]).toEqual([false, []]);
});
