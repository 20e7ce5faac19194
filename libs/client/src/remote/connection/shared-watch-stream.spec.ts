import { etcdserverpb as pb } from '@conclave/protocol';
import { Buffer } from 'node:buffer';
import { beforeEach, describe, expect, it } from 'vitest';
import { type ConclaveError, UnavailableError } from '../../base/errors.js';
import { type StreamObserver } from '../../base/kv-store.js';
import { SharedWatchStream } from './shared-watch-stream.js';

/** The messages that were sent on the stream, written as `create 1 a` and `cancel 1`. */
let sent: string[];
let told: string[];
let server: StreamObserver<pb.WatchResponse>;
let overs: number;
let stream: SharedWatchStream;

const observerOf = (name: string): StreamObserver<pb.WatchResponse> => ({
  next: ({ created, canceled, cancel_reason: reason, events }) => {
    const parts = [created && 'created', canceled && `canceled${reason && `: ${reason}`}`];
    told.push([name, ...parts.filter(Boolean), ...events.map(({ kv }) => String(kv?.key))].join(' '));
  },
  error: (error: ConclaveError) => told.push(`${name} ended: ${error.code}`),
});

const add = (key: string) =>
  stream.add(pb.WatchCreateRequest.create({ key: Buffer.from(key) }), observerOf(key));

const answer = (response: Partial<pb.WatchResponse>): void =>
  server.next({ ...pb.WatchResponse.create(), ...response });

const created = (id: bigint): void => answer({ watch_id: id, created: true });

const event = (id: bigint, key: string): void => {
  const kv = { ...pb.RangeResponse.create().kvs[0], key: Buffer.from(key) };
  answer({
    watch_id: id,
    events: [{ type: 0, kv, prev_kv: undefined }] as unknown as pb.WatchResponse['events'],
  });
};

beforeEach(() => {
  sent = [];
  told = [];
  overs = 0;
  stream = new SharedWatchStream(
    (observer) => {
      server = observer;
      return {
        authorization: undefined,
        send: ({ request_union: union }) => {
          if (union?.$case === 'create_request')
            sent.push(`create ${union.value.watch_id} ${String(union.value.key)}`);
          if (union?.$case === 'cancel_request') sent.push(`cancel ${union.value.watch_id}`);
        },
        cancel: () => sent.push('end'),
      };
    },
    () => (overs += 1),
  );
});

describe('many watches on one stream', () => {
  it('are created together once the server has accepted an id, and get only their own events', () => {
    for (const key of ['a', 'b', 'c']) add(key);
    expect(sent).toEqual(['create 1 a']);
    created(1n);
    expect(sent.slice(1)).toEqual(['create 2 b', 'create 3 c']);
    created(2n);
    created(3n);
    event(3n, 'c');
    event(1n, 'a');
    expect(told).toEqual(['a created', 'b created', 'c created', 'c c', 'a a']);
  });

  it('are created one after the other when the server chooses the ids, like a proxy', () => {
    for (const key of ['a', 'b', 'c']) add(key);
    created(0n);
    expect(sent).toEqual(['create 1 a', 'create 2 b']);
    created(1n);
    created(2n);
    event(0n, 'a');
    event(2n, 'c');
    expect(told).toEqual(['a created', 'b created', 'c created', 'a a', 'c c']);
  });

  it('assigns a refusal, which names no watch, to the oldest creation; the others continue', () => {
    for (const key of ['a', 'b', 'c']) add(key);
    created(1n);
    answer({ watch_id: -1n, created: true, canceled: true, cancel_reason: 'permission denied' });
    created(3n);
    event(3n, 'c');
    expect(told).toEqual(['a created', 'b created canceled: permission denied', 'c created', 'c c']);
  });

  it('keep running when a denied watch leaves whose proposed id a proxy has given to one of them', () => {
    const [denied] = ['a', 'b', 'c'].map(add);
    answer({ watch_id: -1n, created: true, canceled: true, cancel_reason: 'permission denied' });
    created(0n);
    created(1n);
    if (denied !== undefined) stream.leave(denied);
    event(1n, 'c');
    expect(told.at(-1)).toBe('c c');
    expect(sent).not.toContain('cancel 1');
  });

  it('are cancelled at the server too after a compaction has ended them', () => {
    add('a');
    add('b');
    created(1n);
    created(2n);
    answer({ watch_id: 1n, canceled: true, compact_revision: 9n });
    event(2n, 'b');
    expect(told.slice(2)).toEqual(['a canceled', 'b b']);
    expect(sent.at(-1)).toBe('cancel 1');
  });

  it('are left one by one, also before they were answered, and the last one ends the stream', () => {
    const [a, b, c] = ['a', 'b', 'c'].map(add);
    created(1n);
    if (b !== undefined) stream.leave(b);
    created(2n);
    created(3n);
    if (a !== undefined) stream.leave(a);
    event(1n, 'a');
    event(2n, 'b');
    expect(sent.slice(3)).toEqual(['cancel 2', 'cancel 1']);
    expect(told).toEqual(['a created', 'c created']);
    if (c !== undefined) stream.leave(c);
    expect(sent.at(-1)).toBe('end');
    expect(overs).toBe(1);
  });

  it('all hear of the end, once, except those that have left', () => {
    const [a] = ['a', 'b', 'c'].map(add);
    created(1n);
    if (a !== undefined) stream.leave(a);
    server.error(new UnavailableError('lost'));
    server.error(new UnavailableError('lost'));
    expect(told.slice(1)).toEqual(['b ended: unavailable', 'c ended: unavailable']);
    expect(overs).toBe(1);
  });

  it('start again when the server answers a watch that does not exist', () => {
    for (const key of ['a', 'b']) add(key);
    created(1n);
    created(7n);
    expect(told.slice(1)).toEqual(['a ended: unavailable', 'b ended: unavailable']);
    expect(sent.at(-1)).toBe('end');
  });
});
