import { BehaviorSubject, firstValueFrom } from 'rxjs';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { type Decisions, type JoinedWrapper } from '../../base/shared-report.js';
import { type ConclaveClient } from '../../client.js';
import { InstanceChannel } from '../../process/instance-channel.js';
import { outcomeOf } from '../../testing/outcome.js';
import { configClass } from '../model/config-class.js';
import { internal, type InternalConfigOptions } from '../model/config-options.js';
import { type ConfigValidator } from '../model/config-validator.js';
import { startupDocuments } from '../receiving/startup-release.js';
import { FakeCenter } from '../testing/fake-center.js';
import { identityOf } from './wrapper-check.js';

const classOf = (namespace: string, limit = Infinity) =>
  configClass<{ max?: unknown }>({
    name: namespace,
    namespace,
    validate: (value) => (Number(value['max']) > limit ? { violations: ['max: is too high'] } : { value }),
  });
const Billing = classOf('billing');
const rejecting =
  (...rejected: readonly number[]): ConfigValidator =>
  (documents) =>
    rejected.includes(Number(documents.get('billing')?.tree['max'])) ? ['max: is not permitted'] : [];

/** A center whose cache has `max: 1` for these namespaces. */
async function cachedCenter(namespaces = ['billing']): Promise<FakeCenter> {
  const center = new FakeCenter();
  for (const namespace of namespaces) center.publish({ [namespace]: { content: 'max: 1' } });
  const client = center.client();
  for (const namespace of namespaces) await client.config.ref(classOf(namespace));
  await client.close();
  return center;
}

async function start(
  center: FakeCenter,
  validator: ConfigValidator,
  configClass = Billing,
  withinMs = 5_500,
) {
  const { config } = center.client();
  config.addValidator(validator);
  const outcome = outcomeOf(config.ref(configClass));
  await center.clock.advance(withinMs);
  return { config, value: outcome.value?.value, error: outcome.error?.message };
}

describe('a cached release', () => {
  it('that a validator rejects does not replace a rejected release', async () => {
    const center = await cachedCenter();
    center.publish({ billing: { content: 'max: 2' } });
    const { config, error } = await start(center, rejecting(1, 2));
    expect(error).toContain('max: is not permitted; the cache has no valid release either');
    expect(config.current('billing')).toBeUndefined();
  });

  it('that a validator rejects does not start a process in an outage', async () => {
    const center = await cachedCenter();
    center.store.partition();
    expect((await start(center, rejecting(1))).error).toContain('max: is not permitted');
  });

  it('that a validator rejects is no fallback for a config class', async () => {
    const center = await cachedCenter();
    center.publish({ billing: { content: 'max: 9' } });
    expect((await start(center, rejecting(1), classOf('billing', 5))).error).toContain('max: is too high');
    expect((await start(center, rejecting(), classOf('billing', 5))).value).toEqual({ max: 1 });
  });

  it.each<[string, ConfigValidator, number]>([
    ['fails', () => Promise.reject(new Error('no database')), 5_500],
    ['hangs', () => new Promise(() => undefined), 10_500],
  ])('starts a process whose validator %s', async (_, validator, withinMs) => {
    const center = await cachedCenter();
    center.store.partition();
    expect((await start(center, validator, Billing, withinMs)).value).toEqual({ max: 1 });
  });

  it('is not replaced by a joint release while a slow validator checks it for a class', async () => {
    const center = await cachedCenter(['billing', 'other']);
    const cached = () =>
      center.cache.states
        .get('config/dev/shop')
        ?.entries.map((row) => row.modRevision)
        .toSorted();
    const before = cached();
    center.publish({ billing: { content: 'max: 9' }, other: { content: 'max: 9' } });
    const slow: ConfigValidator = () =>
      new Promise((resolve) => center.clock.setTimer(1_000, () => resolve([])));
    expect((await start(center, slow, classOf('billing', 5))).value).toEqual({ max: 1 });
    expect(cached()).toEqual(before);
  });

  it('is as fresh as the connection while it replaces a rejected release', async () => {
    const center = await cachedCenter();
    center.publish({ billing: { content: 'max: 2' } });
    const { config } = await start(center, rejecting(2));
    const status = async () => (await firstValueFrom(config.status$)).get('billing');
    expect(await status()).toMatchObject({ state: 'rejected', release: '1', freshness: { kind: 'live' } });
    center.store.partition();
    center.store.cutStreams();
    await center.clock.advance(1_000);
    expect((await status())?.freshness.kind).toBe('stale');
  });

  it('stays the newest one after a serving process has failed to load a class', async () => {
    const center = await cachedCenter();
    const client = center.client();
    await client.config.ref(Billing);
    center.publish({ billing: { content: 'max: 2' } });
    await center.clock.advance(2_000);
    await expect(client.config.ref(classOf('billing', 0))).rejects.toThrow('is too high');
    expect((await firstValueFrom(client.config.current$('billing'))).tree).toEqual({ max: 2 });
    await client.close();
    center.store.partition();
    expect((await start(center, rejecting())).value).toEqual({ max: 2 });
  });
});

it('an outage and a hanging validator each cost a start one time limit', async () => {
  const namespaces = ['a', 'b', 'c', 'd'];
  const center = await cachedCenter(namespaces);
  center.store.partition();
  const { config } = center.client();
  config.addValidator(() => new Promise(() => undefined));
  const values: unknown[] = [];
  const loadAll = async (): Promise<void> => {
    for (const namespace of namespaces) values.push((await config.ref(classOf(namespace))).value.max);
  };
  void loadAll();
  await center.clock.advance(10_500);
  expect(values).toEqual([1, 1, 1, 1]);
});

it('a pinned base replaces its release in its dependents, and stays out of the cache', async () => {
  const center = new FakeCenter();
  center.publish({ 'base/limits': { content: 'max: 1\nlow: 1' } });
  center.publish({ billing: { content: 'own: 1', extends: ['base/limits'] } });
  const client = center.client();
  const ref = await client.config.ref(Billing);
  const entries = new Map([['base/limits', { format: 'json', content: { max: 100 } }]]);
  center.cache.pinnedState = { source: '/pinned.json', entries };
  await center.clock.advance(5_000);
  center.publish({ 'base/limits': { content: 'max: 2' } });
  await center.clock.advance(1_000);
  expect(ref.value).toEqual({ max: 100, own: 1 });
  expect(client.config.current('billing')?.origins.get('max')?.source).toBe('override');
  await client.close();

  center.cache.pinnedState = undefined;
  center.store.partition();
  expect((await start(center, rejecting())).value).toEqual({ max: 1, low: 1, own: 1 });
});

it('an unparsable override file fails a start, but ends no running process', async () => {
  const center = await cachedCenter();
  const running = await center.client({ overrideFile: 'local.json' }).config.ref(Billing);
  center.overrides.set('local.json', '{ "version": 1, ');
  await center.clock.advance(5_000);
  expect([running.value, center.warnings.map(({ code }) => code)]).toEqual([{ max: 1 }, ['pinned-unusable']]);

  const { config } = center.client({ overrideFile: 'local.json' });
  await expect(config.ref(Billing)).rejects.toThrow(/local\.json is invalid.*correct or delete the file/s);
  center.overrides.set('local.json', '{ "version": 1, "entries": { "billing": { "max": 3 } } }');
  await center.clock.advance(5_000);
  expect((await config.ref(Billing)).value).toEqual({ max: 3 });
});

it('a change handler can await its own removal, while other callers wait for the call', async () => {
  const center = await cachedCenter();
  const { config } = center.client();
  const events: string[] = [];
  const remove = config.onChange(await config.ref(Billing), async () => {
    await remove();
    events.push('removed itself');
    await new Promise<void>((resolve) => center.clock.setTimer(1_000, resolve));
    events.push('finished');
  });
  center.publish({ billing: { content: 'max: 2' } });
  await center.clock.advance(500);
  void remove().then(() => events.push('removed by another'));
  await center.clock.advance(1_000);
  expect(events).toEqual(['removed itself', 'finished', 'removed by another']);
});

describe('a client in the command of conclave run', () => {
  /** The wrapper has turned the newest release of `env` into variables. */
  async function joined(
    center: FakeCenter,
  ): Promise<{ client: ConclaveClient; rejected: string[]; variables: string }> {
    const view = await firstValueFrom(center.client({ cache: false }).config.document$('env'));
    const rejected: string[] = [];
    const ignore = (): void => undefined;
    const channel = new InstanceChannel({
      rejoinMs: 60_000,
      clock: center.clock,
      isRestarting: () => false,
      failed: ignore,
      dropped: ignore,
      rejected: (identities) => void rejected.splice(0, Infinity, ...identities),
    });
    onTestFinished(() => channel.close());
    const decisions = { current: [identityOf(view)], startup: { 'shop/env': startupDocuments(view) } };
    channel.announce(decisions);
    const wrapper: JoinedWrapper = {
      ...{ app: 'shop', env: 'dev', instanceId: 'pod-1', labels: {}, build: 'run', namespaces: ['shop/env'] },
      restartRules: { paths: [] },
      socket: channel.socket,
      counterSocket: channel.counterSocket,
      decisionMs: 30_000,
      joinsAtOnce: true,
      decisions$: new BehaviorSubject<Decisions | undefined>(undefined),
    };
    const options: Partial<InternalConfigOptions> = {
      report: true,
      start: { up: 'manual' },
      [internal]: { wrapper },
    };
    return { client: center.client(options), rejected, variables: identityOf(view) };
  }

  it.each([
    ['its variables', ['env'], 'env'],
    ['another part of their release', ['env', 'billing'], 'billing'],
  ])('fails its start if a class rejects %s, and names them', async (_, released, namespace) => {
    const center = await cachedCenter(['env', 'billing']);
    center.publish(Object.fromEntries(released.map((name) => [name, { content: 'max: 9' }])));
    const { client, rejected, variables } = await joined(center);
    await expect(client.config.ref(classOf(namespace, 5))).rejects.toThrow('max: is too high');
    await vi.waitFor(() => expect(rejected).toEqual([variables]));
  });
});
