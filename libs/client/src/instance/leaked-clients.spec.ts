import { decodeInstance, instancesPrefix, parseKey } from '@conclave/config-model';
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { type StoreClient } from '../client.js';
import { type ConfigOptions, internal, type InternalConfigOptions } from '../config/model/config-options.js';
import { FakeCenter } from '../config/testing/fake-center.js';
import { RowPlacement } from './row-placement.js';

const prefix = instancesPrefix('dev', 'shop');
let center: FakeCenter;
let clients: StoreClient[];
let clusters = 0;

beforeEach(() => {
  center = new FakeCenter();
  center.publish({ billing: { content: 'max: 1' } });
  clients = [];
  clusters += 1;
});
afterEach(async () => {
  vi.restoreAllMocks();
  await Promise.all(clients.map((client) => client.close()));
});

/** A client of this process. */
function open(given: Partial<ConfigOptions> = {}): StoreClient {
  const options: Partial<InternalConfigOptions> = {
    ...{ report: true, ...given },
    [internal]: { connection: `cluster-${clusters}` },
  };
  const client = center.client(options);
  clients.push(client);
  client.config.document$('billing').subscribe({ error: () => undefined });
  return client;
}

async function leak(count: number, labelled: boolean): Promise<void> {
  for (let left = count; left > 0; left -= 1) {
    const labels: Record<string, string> = labelled ? { request: String(clients.length) } : {};
    open({ labels });
    await center.clock.advance(1_500);
  }
}

/** The release in each row, by its name. */
async function releases(): Promise<Record<string, bigint | undefined>> {
  await center.clock.advance(5_000);
  const { entries } = await center.world.client().kv.range(prefix, { prefix: true });
  return Object.fromEntries(
    entries
      .filter(({ key }) => parseKey(key)?.kind === 'instance')
      .map(({ key, text }) => [
        key.slice(prefix.length),
        decodeInstance(text).namespaces.get('shop/billing')?.release,
      ]),
  );
}

describe.for([
  ['the same labels', false],
  ['different labels', true],
] as const)('leaked clients with %s', ([, labelled]) => {
  it('cause no more events for their row than earlier ones did', async () => {
    const events = vi.spyOn(RowPlacement.prototype as unknown as { onBatch(): void }, 'onBatch');
    const eventsOf = async (count: number) => {
      events.mockClear();
      await leak(count, labelled);
      return events.mock.calls.length;
    };
    await eventsOf(3);
    const early = await eventsOf(3);
    await eventsOf(6);
    expect(await eventsOf(3)).toBeLessThanOrEqual(early);
  });

  it('report again when the owner of the row closes or loses its lease', async () => {
    await leak(5, labelled);
    const expected = (release: bigint) => Array<bigint>(labelled ? 4 : 1).fill(release);
    await clients.at(labelled ? -1 : 0)!.close();
    center.publish({ billing: { content: 'max: 2' } });
    const afterClose = await releases();
    expect([afterClose['pod-1'], Object.values(afterClose)]).toEqual([2n, expected(2n)]);
    center.store.expireLease((await center.world.client().kv.get(`${prefix}pod-1`))!.lease!);
    center.publish({ billing: { content: 'max: 3' } });
    await center.clock.advance(10_000);
    const afterLoss = await releases();
    expect([afterLoss['pod-1'], Object.values(afterLoss)]).toEqual([3n, expected(3n)]);
  });

  it('cause one warning, which names the remedy', () => {
    for (let number = 0; number < 60; number += 1) {
      expect(center.warnings).toHaveLength(number < 50 ? 0 : 1);
      open(labelled ? { labels: { request: String(number) } } : {});
    }
    expect(center.warnings).toEqual([
      {
        code: 'too-many-clients',
        message: expect.stringMatching(/50 open clients.*createClient\(\) once.*close\(\)/),
      },
    ]);
  });
});

it('clients that are closed, or have their own instance IDs, cause no warning', async () => {
  for (let number = 0; number < 60; number += 1) {
    await open().close();
    open({ instanceId: `pod-1${number}` });
  }
  expect(center.warnings).toEqual([]);
});
