import { type Timeline, type TimelineQuery } from '@conclave/center-api';
import { op } from '@conclave/client';
import { setParseCache } from '@conclave/config-model';
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { PastConfigService } from '../../activity/history/past-config.service.js';
import { stateKey } from '../../fleet/instance/fleet-rows.js';
import { beginEvent } from '../../fleet/journal/event-series.js';
import { FleetEvents } from '../../fleet/journal/fleet-events.js';
import { emptyState, encodeState } from '../../fleet/journal/journal-state.js';
import { StoreWriter } from '../../platform/store/store-writer.js';
import { IncidentWorld, onBase, responder } from '../../testing/incident-world.js';
import { idOf, root } from '../../testing/teams.js';
import { userWith } from '../../testing/test-center.js';
import { RolloutService } from '../rollout/rollout.service.js';
import { EnvTimelineService } from './env-timeline.service.js';

const env = 'prod';
const main = idOf('shop/main');
let world: IncidentWorld;
let linked: number;

beforeEach(async () => {
  world = await IncidentWorld.open();
  await world.publish('platform/pub', 'pool: 20\nretries: 1\n');
  linked = await world.publish('shop/main', 'retries: 3\n', onBase);
});
afterEach(() => world.close());

describe("an app's timeline", () => {
  it('has the inherited changes that reached the app, with their author and without the comment', async () => {
    const at = await world.publish('platform/pub', 'pool: 1\nretries: 1\n');
    await world.publish('platform/pub', 'pool: 1\nretries: 2\n');
    const { rows } = await world.timeline();
    expect(rows.map((row) => row.at)).toEqual([at, linked]);
    expect(rows[0]).toEqual({
      id: rows[0]!.id,
      kind: 'release',
      at,
      isInherited: true,
      by: root.actor,
      releases: [{ app: 'platform', namespace: 'pub', release: '2', isCurrent: false }],
      effective: [
        { app: 'shop', namespace: 'main', inherits: true, changes: [{ path: 'pool', before: 20, after: 1 }] },
      ],
      changeCount: 1,
    });
    expect(await world.center.app.get(EnvTimelineService).inherited(responder, env)).toEqual([rows[0]]);
  });

  it('hides the values of a base that has become private, also after they were cached', async () => {
    await world.publish('platform/pub', 'planted: 1\n');
    for (const user of [root, responder])
      expect(JSON.stringify(await world.timeline({}, user))).toContain('planted');
    await world.teams.setPublic('platform/pub', false);
    const { rows } = await world.timeline();
    expect(rows[0]).toMatchObject({ releases: [], effective: [{ changes: [], isPartial: true }] });
    expect(rows[0]).not.toHaveProperty('by');
    expect(JSON.stringify(rows)).not.toContain('planted');
  });

  it('shows a release of several namespaces as one row, as far as the user can view it', async () => {
    world.now += 1;
    for (const name of ['shop/main', 'shop/base']) await world.teams.save(name, 'retries: 4\n');
    await world.teams.release(responder, 'shop/main', 'shop/base');
    expect((await world.timeline()).rows).toMatchObject([{ changeCount: 2 }, { at: linked }]);
    const narrow = await world.timeline({}, userWith('narrow', 'config:viewer:prod/shop/base'));
    expect(narrow.rows).toMatchObject([{ changeCount: 1, releases: [{ namespace: 'base' }] }]);
  });

  it('takes a range, and pages through rows of the same millisecond', async () => {
    for (const retries of [4, 5, 6]) await world.teams.publish('shop/main', `retries: ${retries}\n`);
    const until = await world.publish('shop/main', 'retries: 7\n');
    const first = await world.timeline({ since: linked, until, limit: 2 });
    const second = await world.timeline({ since: linked, until, limit: 2, before: first.rows[1]!.id });
    expect([first.hasMore, second.hasMore]).toEqual([true, false]);
    expect([...first.rows, ...second.rows]).toMatchObject(
      ['4', '3', '2', '1'].map((release) => ({ releases: [{ release }] })),
    );
    expect((await world.timeline({ since: until })).rows).toHaveLength(1);
  });

  it("joins a completed rollout with its release, and shows another team's without its content", async () => {
    const rollouts = world.center.app.get(RolloutService);
    const start = async (name: string) => {
      world.now += 1_000;
      await world.center.drafts.edit(root, idOf(name), { set: { next: 1 } });
      return rollouts.start(root, { env, documents: [idOf(name)], plan: { steps: ['1'] } });
    };
    const own = await start('shop/main');
    expect((await world.timeline()).rows[0]).toMatchObject({ kind: 'rollout', rollout: { id: own.id } });
    await rollouts.promote(root, own);
    await rollouts.abort(root, await start('platform/pub'));
    const { rows } = await world.timeline();
    expect(rows).toMatchObject([
      { kind: 'rollout', documents: [{ app: 'platform', paths: [] }], endedAt: world.now },
      { kind: 'release', rollout: { id: own.id } },
      { at: linked },
    ]);
    expect(rows[0]).not.toHaveProperty('rollout');
  });
});

describe("an environment's timeline", () => {
  const read = (query: TimelineQuery, by = responder): Promise<Timeline> =>
    world.center.app.get(EnvTimelineService).read(by, env, query);
  const becomeUnhealthy = async (app: string): Promise<void> => {
    const series = beginEvent(undefined, { kind: 'unhealthy', reports: [] }, world.now);
    const observed = { ...emptyState.observed, health: { unhealthy: [], series } };
    const writes = await world.center.app.get(FleetEvents).writes({ env, app }, [series.last], 0);
    await world.client.kv
      .txn()
      .do(...writes, op.put(stateKey({ env, app }), encodeState({ ...emptyState, observed })))
      .commit();
    await world.conclave.settle();
  };

  it("has own and inherited changes, health and actions, and nothing of another team's private work", async () => {
    const since = await world.publish('platform/pub', 'pool: 1\n');
    world.now += 1;
    const { catalogue } = world.center;
    await catalogue.createApp(root, { name: 'payroll' });
    await catalogue.createNamespace(root, 'payroll', { name: 'main' });
    await catalogue.createNamespace(root, 'shop', { name: 'flags' });
    await world.publish('payroll/main', 'rate: 1\n');
    await world.publish('shop/flags', 'beta: true\n');
    world.now += 1;
    for (const app of ['shop', 'payroll']) await becomeUnhealthy(app);
    const { rows } = await read({ since });
    expect(rows).toMatchObject([
      { kind: 'fleet', app: 'shop', event: { kind: 'unhealthy' } },
      { kind: 'release', releases: [{ namespace: 'flags' }] },
      { kind: 'action', entry: { action: 'namespace-created', namespace: 'flags' } },
      { isInherited: true, by: root.actor, effective: [{ app: 'shop', namespace: 'main' }] },
    ]);
    expect(JSON.stringify(rows)).not.toContain('payroll');
    expect((await read({ since, only: 'releases' })).rows).toEqual([rows[1], rows[3]]);
    expect((await read({ since, until: since + 1 })).rows).toEqual([rows[3]]);
  });

  it('does not let new builds and token events crowd out its notable rows', async () => {
    await becomeUnhealthy('shop');
    const builds = Array.from({ length: 30 }, () => {
      world.now += 1;
      return beginEvent(undefined, { kind: 'build', build: `v${world.now}`, reports: [] }, world.now).last;
    });
    const writes = await world.center.app.get(FleetEvents).writes({ env, app: 'shop' }, builds, 0);
    await world.client.kv
      .txn()
      .do(...writes)
      .commit();
    world.now += 1;
    await world.center.app
      .get(StoreWriter)
      .record(root.actor, { action: 'token-deleted', env, app: 'shop', subject: 'shop@prod' });
    await world.conclave.settle();
    const page = { since: linked, limit: 2 };
    expect((await read(page, root)).rows).toMatchObject([
      { entry: { action: 'token-deleted' } },
      { event: { kind: 'build' } },
    ]);
    expect((await read({ ...page, only: 'notable' }, root)).rows).toMatchObject([
      { event: { kind: 'unhealthy' } },
      { kind: 'release' },
    ]);
  });

  it('has the same rows on pages of any size', async () => {
    for (const value of [1, 2, 3]) {
      for (const name of ['platform/pub', 'shop/base', 'shop/main'])
        await world.publish(name, `next: ${value}\n`);
      for (const app of ['shop', 'platform']) await becomeUnhealthy(app);
    }
    const { rows } = await read({ since: linked, limit: 100 }, root);
    expect(rows).toHaveLength(16);
    for (const [at, { id: before }] of rows.entries())
      expect(await read({ since: linked, before, limit: 1 }, root)).toEqual({
        rows: rows.slice(at + 1, at + 2),
        hasMore: at + 2 < rows.length,
      });
  });

  it('reads the events of only those apps that can be on the page', async () => {
    const apps = Array.from({ length: 250 }, (_, at) => `app${at}`);
    for (const app of apps) {
      world.now += 1;
      await becomeUnhealthy(app);
    }
    const ranges = vi.spyOn(op, 'range');
    const list = (until?: number) =>
      world.center.app.get(FleetEvents).listAll(env, apps, { until, limit: 2 });
    expect(await list()).toMatchObject([{ app: 'app249' }, { app: 'app248' }]);
    expect(ranges.mock.calls.length).toBeLessThan(110);
    ranges.mockRestore();
    expect(await list(world.now - 200)).toMatchObject([{ app: 'app48' }, { app: 'app47' }]);
  });

  it('parses only the sections of a large document that a release has changed', async () => {
    const section = (at: number): string => `part${at}:\n  text: ${'x'.repeat(100)}\n`;
    const rest = Array.from({ length: 100 }, (_, at) => section(at)).join('');
    for (const max of [1, 2]) await world.publish('shop/base', `retry:\n  max: ${max}\n${rest}`);
    const parsed: string[] = [];
    setParseCache({ get: (text) => void parsed.push(text), set: () => undefined });
    expect((await read({ since: world.now })).rows).toMatchObject([
      { changeCount: 1, effective: [{ changes: [{ path: 'retry.max', before: 1, after: 2 }] }] },
    ]);
    expect(new Set(parsed)).toEqual(new Set(['retry:\n  max: 1\n', 'retry:\n  max: 2\n']));
  });

  it('rejects an unknown environment', async () => {
    const reading = world.center.app.get(EnvTimelineService).read(root, 'production');
    await expect(reading).rejects.toMatchObject({ code: 'not-found' });
  });
});

it('reads the values of an earlier time or release, over the base of that time', async () => {
  const at = await world.publish('platform/pub', 'pool: 1\n');
  await world.publish('shop/main', 'retries: 5\n');
  const past = (when: { at?: number; release?: string }) =>
    world.center.app.get(PastConfigService).read(responder, main, when);
  expect(await past({ at })).toMatchObject({ release: '1', content: 'pool: 1\nretries: 3\n' });
  for (const when of [{ at: at - 1 }, { release: '1' }])
    expect(await past(when)).toMatchObject({ content: 'pool: 20\nretries: 3\n', ownContent: 'retries: 3\n' });
  await expect(past({ at: linked - 1 })).rejects.toMatchObject({ reason: 'history-too-short' });
  await expect(past({ release: '9' })).rejects.toMatchObject({ code: 'not-found' });
  await expect(past({})).rejects.toMatchObject({ code: 'invalid' });
});
