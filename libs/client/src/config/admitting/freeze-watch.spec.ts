import { firstValueFrom } from 'rxjs';
import { beforeEach, describe, expect, it, vi } from 'vitest';
import { type ConclaveClient } from '../../client.js';
import { configClass } from '../model/config-class.js';
import { type ConfigRef } from '../serving/config-ref.js';
import { FakeCenter } from '../testing/fake-center.js';

const Main = configClass<object>({ name: 'Main', namespace: 'main', validate: (value) => ({ value }) });

let center: FakeCenter;
let client: ConclaveClient;
let ref: ConfigRef<object>;
/** The time that has passed without any timer, as it does for a frozen process. */
let frozenMs: number;

beforeEach(async () => {
  center = new FakeCenter();
  frozenMs = 0;
  const wall = center.clock.wall.bind(center.clock);
  vi.spyOn(center.clock, 'wall').mockImplementation(() => wall() + frozenMs);
  center.publish({ main: { content: 'a: 1' } });
  client = center.client();
  ref = await client.config.ref(Main);
});

describe('after a freeze', () => {
  it('configuration is stale before any timer has run, and live with the missed release', async () => {
    frozenMs = 60_000;
    center.publish({ main: { content: 'a: 2' } });
    expect([ref.value, ref.freshness.kind]).toEqual([{ a: 1 }, 'stale']);
    const status = firstValueFrom(client.config.status$);
    await client.config.whenLive();
    expect([ref.value, ref.freshness.kind]).toEqual([{ a: 2 }, 'live']);
    expect((await status).get('main')?.freshness).toMatchObject({ kind: 'stale' });
  });

  it('it stays stale while the store does not respond, although the watch looks open', async () => {
    const range = vi.spyOn(center.store, 'range').mockImplementation(() => new Promise(() => undefined));
    const kinds: string[] = [];
    client.config.status$.subscribe((statuses) => kinds.push(statuses.get('main')!.freshness.kind));
    frozenMs = 60_000;
    const outcome = expect(client.config.whenLive({ timeout: '1s' })).rejects.toThrow('within 1000 ms');
    await center.clock.advance(3_000);
    await outcome;
    expect(kinds).toEqual(['live', 'stale']);
    range.mockRestore();
    frozenMs = 120_000;
    await center.clock.advance(3_000);
    expect(kinds).toEqual(['live', 'stale', 'live']);
  });

  it('a wait ends with its signal, and when the client closes', async () => {
    vi.spyOn(center.store, 'range').mockImplementation(() => new Promise(() => undefined));
    frozenMs = 60_000;
    await expect(client.config.whenLive({ signal: AbortSignal.abort() })).rejects.toMatchObject({
      code: 'cancelled',
    });
    const outcome = expect(client.config.whenLive()).rejects.toMatchObject({ code: 'closed' });
    await Promise.all([client.close(), center.clock.advance(2_000), outcome]);
  });
});

it('reads nothing again without a freeze', async () => {
  await center.clock.settle();
  const range = vi.spyOn(center.store, 'range');
  await center.clock.advance(60_000);
  await client.config.whenLive();
  expect([range.mock.calls, ref.freshness.kind]).toEqual([[], 'live']);
});
