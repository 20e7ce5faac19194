import { type ProtocolError } from '@conclave/protocol';
import { describe, expect, it } from 'vitest';
import { Exposition } from '../../../metrics/exposition.js';
import { MetricRegistry } from '../../../metrics/registry.js';
import { ManualClock } from '../../platform/manual-clock.js';
import { type ClientConnection, type RequestCaller } from '../method.js';
import { RangeTurns } from './range-turns.js';
import { SliceTurns } from '../slice-turns.js';

const newClient = (): ClientConnection => ({ isClosed: false });

interface Begun {
  readonly key: string;
  isCancelled(): boolean;
  end(): void;
}

/** Ranges that end only when the test says so. */
function opened() {
  const clock = new ManualClock();
  const begun: Begun[] = [];
  const errors: ProtocolError[] = [];
  const registry = new MetricRegistry();
  const turns = new RangeTurns(new SliceTurns(clock), registry);
  const ask = (key: string, connection: ClientConnection, isReadable = true): RequestCaller => {
    const context: RequestCaller = {
      token: undefined,
      requireLeader: false,
      connection,
      onCancel: undefined,
    };
    const begin = turns.admit(
      context,
      key.length,
      (error) => error && errors.push(error),
      (reply, isCancelled) => void begun.push({ key, isCancelled, end: () => reply(undefined, []) }),
    );
    if (isReadable) begin();
    return context;
  };
  const settle = (): void => clock.advance(1);
  const metric = async (name: string): Promise<number> => {
    const [, value] = new RegExp(`^${name} (.*)$`, 'm').exec(await new Exposition(registry).render()) ?? [];
    return Number(value);
  };
  return { clock, begun, errors, ask, settle, metric };
}

const keysOf = (begun: readonly Begun[]): string[] => begun.map(({ key }) => key);

describe('ranges over several keys', () => {
  it('are begun at once while there are few', () => {
    const { begun, ask } = opened();
    for (let count = 0; count < 16; count++) ask(`${count}`, newClient());
    expect(begun).toHaveLength(16);
  });

  it('wait for each other when there are many, connection after connection', () => {
    const { begun, ask, settle } = opened();
    const [greedy, modest] = [newClient(), newClient()];
    for (let count = 0; count < 20; count++) ask(`g${count}`, greedy);
    ask('m', modest);
    settle();
    expect(begun).toHaveLength(16);
    begun[0]!.end();
    begun[1]!.end();
    settle();
    expect(keysOf(begun).slice(16)).toEqual(['g16', 'm']);
  });

  it('take no turn from others while they wait for the leader', () => {
    const { begun, ask } = opened();
    for (let count = 0; count < 50; count++) ask('g', newClient(), false);
    ask('readable', newClient());
    expect(keysOf(begun)).toEqual(['readable']);
  });

  it('of a client that does not read wait until it has read, and others do not', () => {
    const { begun, ask, settle, clock } = opened();
    const lazy = { isClosed: false, queuedBytes: 1 << 30 };
    for (let count = 0; count < 17; count++) ask('l', lazy);
    ask('other', newClient());
    settle();
    begun[0]!.end();
    settle();
    expect(keysOf(begun).slice(16)).toEqual(['other']);
    begun[1]!.end();
    clock.advance(50);
    expect(begun).toHaveLength(17);
    lazy.queuedBytes = 0;
    clock.advance(50);
    expect(keysOf(begun).slice(16)).toEqual(['other', 'l']);
  });

  it('leave their place when their callers give up', () => {
    const { begun, ask, settle } = opened();
    const contexts = Array.from({ length: 18 }, (_, at) => ask(`${at}`, newClient()));
    settle();
    contexts[16]!.onCancel?.();
    contexts[0]!.onCancel?.();
    settle();
    expect(keysOf(begun).slice(16)).toEqual(['17']);
    expect(keysOf(begun.filter((range) => range.isCancelled()))).toEqual(['0']);
  });

  it('are refused with the remedy when too many wait, those of the greediest client first', async () => {
    const { errors, ask, settle, metric } = opened();
    const greedy = newClient();
    for (let count = 0; count < 70_000; count++) ask('g', greedy);
    ask('m', newClient());
    settle();
    expect(errors.length).toBeGreaterThan(0);
    expect(errors[0]).toMatchObject({ code: 8, message: expect.stringContaining('reduce') as string });
    expect(await metric('conclave_server_ranges_refused_total')).toBe(errors.length);
    expect(await metric('conclave_server_ranges_waiting_bytes')).toBeGreaterThan(30 << 20);
  });
});
