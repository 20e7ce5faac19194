import { type StreamCall } from '@conclave/grpc';
import { describe, expect, it } from 'vitest';
import { IncomingStreams } from './incoming-streams.js';

const urgent = { from: 1n, lane: 'urgent' } as const;
const bulk = { from: 1n, lane: 'bulk' } as const;

function call(): StreamCall {
  return {} as StreamCall;
}

describe('streams of a member that connects again', () => {
  it('replace those of the same lane', () => {
    const streams = new IncomingStreams();
    const first = call();
    expect(streams.add(urgent, first)).toBeUndefined();
    expect(streams.add(bulk, call())).toBeUndefined();
    expect(streams.add(urgent, call())).toBe(first);
  });

  it('stay when the replaced streams end', () => {
    const streams = new IncomingStreams();
    const [before, after] = [call(), call()];
    streams.add(urgent, before);
    streams.add(urgent, after);
    streams.delete(urgent, before);
    expect(streams.has(1n)).toBe(true);
    streams.delete(urgent, after);
    expect(streams.has(1n)).toBe(false);
  });

  it('are removed only for the member that is named', () => {
    const streams = new IncomingStreams();
    const other = call();
    streams.add(urgent, call());
    streams.add({ ...urgent, from: 3n }, other);
    expect(streams.take(3n)[0]).toBe(other);
    expect(streams.members).toEqual([1n]);
  });
});
