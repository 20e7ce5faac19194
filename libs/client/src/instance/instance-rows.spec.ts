import {
  chooseGray,
  decodeInstance,
  instancesPrefix,
  parseKey,
  reportedTraits,
} from '@conclave/config-model';
import { firstValueFrom } from 'rxjs';
import { describe, expect, it } from 'vitest';
import { UnauthorizedError } from '../base/errors.js';
import { configClass } from '../config/model/config-class.js';
import { type ConfigOptions } from '../config/model/config-options.js';
import { FakeCenter } from '../config/testing/fake-center.js';

const prefix = instancesPrefix('dev', 'shop');

function centerWith(content = 'max: 1'): FakeCenter {
  const center = new FakeCenter();
  center.publish({ billing: { content } });
  return center;
}

/** The rows by name, after every report has been written. */
async function rowsOf(center: FakeCenter) {
  await center.clock.advance(3_000);
  const { entries } = await center.world.client().kv.range(prefix, { prefix: true });
  return new Map(
    entries
      .filter(({ key }) => parseKey(key)?.kind === 'instance')
      .map(({ key, text }) => [decodeURIComponent(key.slice(prefix.length)), decodeInstance(text)]),
  );
}

async function billingOf(center: FakeCenter, instance = 'pod-1') {
  return (await rowsOf(center)).get(instance)?.namespaces.get('shop/billing');
}

describe('clients with the same instance id', () => {
  function start(center: FakeCenter, role: string, options?: Partial<ConfigOptions>) {
    const client = center.client({ report: true, labels: { role }, ...options });
    client.config.document$('billing').subscribe();
    return client;
  }
  const rolesOf = async (center: FakeCenter) =>
    [...(await rowsOf(center)).values()].map(({ labels }) => labels['role']);

  it.each(['older', 'newer'] as const)(
    'have a row each, and one keeps the id when the %s closes',
    async (closing) => {
      const center = centerWith();
      const older = start(center, 'older');
      await rowsOf(center);
      const clients = { older, newer: start(center, 'newer') };
      expect(await rolesOf(center)).toEqual(['newer', 'older']);
      await clients[closing].close();
      expect([...(await rowsOf(center)).keys()]).toEqual(['pod-1']);
      expect(await rolesOf(center)).toEqual([closing === 'older' ? 'newer' : 'older']);
    },
  );

  it.each(['pod-1', '界'.repeat(85)])(
    'settle when they start together, and then write nothing',
    async (instanceId) => {
      const center = centerWith();
      const clients = [...'abcde'].map((role) => start(center, role, { instanceId }));
      expect((await rolesOf(center)).sort()).toEqual([...'abcde']);
      await clients.at(-1)?.close();
      expect((await rolesOf(center)).sort()).toEqual([...'abcd']);
      const { revision } = center.store;
      await center.clock.advance(60_000);
      expect(center.store.revision).toBe(revision);
    },
  );

  it('keep their rows with plain writes when they may no longer read them', async () => {
    const center = centerWith();
    start(center, 'a');
    start(center, 'b');
    await rowsOf(center);
    const watchers = center.store.watchers.filter(({ created }) => String(created?.key).startsWith(prefix));
    expect(watchers).toHaveLength(2);
    for (const watcher of watchers) watcher.fail(new UnauthorizedError('permission denied'));
    center.store.refuse('txn', 1_000);
    center.publish({ billing: { content: 'max: 2' } });
    const rows = [...(await rowsOf(center)).values()];
    expect(rows.map(({ namespaces }) => namespaces.get('shop/billing')?.release)).toEqual([2n, 2n]);
  });

  it('notice each other again after a denial has ended', async () => {
    const center = centerWith();
    start(center, 'older');
    await rowsOf(center);
    center.store.cutStreams(new UnauthorizedError('permission denied'));
    await center.clock.advance(40_000);
    start(center, 'newer');
    expect(await rolesOf(center)).toEqual(['newer', 'older']);
  });

  it('mark every row as stopping before they delete it, including an alias', async () => {
    const center = centerWith();
    const marks = new Map<string, true | undefined>();
    const deleted: unknown[] = [];
    center.world
      .client()
      .watch.open(`${prefix}pod`, { prefix: true })
      .subscribe((signal) => {
        for (const change of signal.kind === 'batch' ? signal.batch.changes : []) {
          if (change.type === 'put')
            marks.set(change.key, decodeInstance(new TextDecoder().decode(change.value)).stopping);
          else deleted.push(marks.get(change.key));
        }
      });
    start(center, 'older');
    await rowsOf(center);
    const newer = start(center, 'newer');
    await rowsOf(center);
    await newer.close();
    expect([...(await rowsOf(center)).values()].map(({ stopping }) => stopping)).toEqual([undefined]);
    expect(deleted).toEqual([true, true]);
  });

  it('leave no duplicate after a crash and a restart', async () => {
    const center = centerWith();
    const { kv, leases } = center.world.client();
    await kv.put(`${prefix}pod-1`, 'the row of the crashed process', {
      lease: await leases.grantOnce('15s'),
    });
    start(center, 'restarted');
    expect(await rolesOf(center)).toEqual(['restarted']);
  });

  it('all match a gray rule for the id, and one matches a rule for its alias', async () => {
    const center = centerWith();
    start(center, 'a');
    start(center, 'b');
    const alias = [...(await rowsOf(center)).keys()][1] ?? '';
    const releases = async () => [
      (await billingOf(center))?.release,
      (await billingOf(center, alias))?.release,
    ];
    const byId = { rule: 'by-id', priority: 0, match: { instances: ['pod-1'] } };
    center.publish({ billing: { content: 'max: 2', gray: byId } });
    expect(await releases()).toEqual([2n, 2n]);
    const trial = { rule: 'trial', priority: 1, match: { instances: [alias] } };
    center.publish({ billing: { content: 'max: 3', gray: trial } });
    expect(await releases()).toEqual([2n, 3n]);
    const rules = new Map([['by-id', byId]]);
    const chosen = [...(await rowsOf(center))].map(
      ([name, row]) => chooseGray(rules, reportedTraits(name, row))?.rule,
    );
    expect(chosen).toEqual(['by-id', 'by-id']);
  });
});

describe('the row names the release that the client runs', () => {
  const upTo = (limit: number) =>
    configClass<object>({
      name: 'Limits',
      namespace: 'billing',
      validate: (value) => (Number(value['max']) <= limit ? { value } : { violations: ['max: too large'] }),
    });

  async function running(center: FakeCenter, ...limits: number[]) {
    const client = center.client({ report: true });
    for (const limit of limits) client.config.ref(upTo(limit)).catch(() => undefined);
    await center.clock.advance(6_000);
    return client;
  }

  it('when one of two classes with the same name rejects a gray release', async () => {
    const center = centerWith();
    await running(center, 1, 5);
    center.publish({
      billing: { content: 'max: 2', gray: { rule: 'canary', match: { instances: ['pod-1'] } } },
    });
    expect(await billingOf(center)).toMatchObject({
      state: 'rejected',
      release: 2n,
      gray: 'canary',
      running: { release: 1n },
    });
  });

  it('when it rejects the release of a base', async () => {
    const center = new FakeCenter();
    center.publish({ base: { content: 'max: 1' } });
    center.publish({ billing: { content: '', extends: ['shop/base'] } });
    await running(center, 1);
    center.publish({ base: { content: 'max: 2' } });
    const row = await billingOf(center);
    expect([row, row?.running].map((each) => each?.extends?.get('shop/base')?.release)).toEqual([3n, 1n]);
  });

  it('when it starts from the cache, because it rejects the current release', async () => {
    const center = centerWith();
    await (await running(center, 1)).close();
    center.publish({ billing: { content: 'max: 2' } });
    await running(center, 1);
    expect(await billingOf(center)).toMatchObject({
      state: 'rejected',
      release: 2n,
      source: 'cache',
      running: { release: 1n },
    });
  });

  it('or none, when its only class could not start', async () => {
    const center = centerWith('max: 2');
    await running(center, 1);
    const row = await billingOf(center);
    expect([row?.state, row?.error, row?.running]).toEqual(['rejected', 'Limits: max: too large', undefined]);
  });

  it('when a pinned document replaces a release that cannot be parsed', async () => {
    const center = centerWith();
    center.cache.pinnedState = {
      source: 'pinned.json',
      entries: new Map([['billing', { format: 'yaml', content: 'max: 1' }]]),
    };
    await running(center, 1);
    center.publish({ billing: { content: 'max: [', unchecked: true } });
    expect(await billingOf(center)).toMatchObject({ state: 'applied', release: 0n, source: 'pinned' });
  });

  it('when the application has read the document once, and when it subscribes again', async () => {
    const center = centerWith();
    const { config } = center.client({ report: true });
    await firstValueFrom(config.document$('billing'));
    center.publish({ billing: { content: 'max: 2' } });
    expect((await billingOf(center))?.release).toBe(1n);
    config.snapshot$().subscribe();
    expect((await billingOf(center))?.release).toBe(2n);
  });
});

it('an override file with a value of 5,000 levels is invalid', async () => {
  const center = centerWith();
  const deep = '['.repeat(5_000) + ']'.repeat(5_000);
  center.overrides.set('/override.json', `{"version":1,"entries":{"billing":{"max":${deep}}}}`);
  const views: unknown[] = [];
  const { config } = center.client({ overrideFile: '/override.json' });
  config.document$('billing').subscribe((view) => views.push(view));
  await center.clock.advance(6_000);
  expect(views).toEqual([]);
  expect(center.warnings[0]?.message).toContain('limit of 100 levels');
});
