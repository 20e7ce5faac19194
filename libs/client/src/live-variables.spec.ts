import { parseConnectionUrl } from '@conclave/config-model';
import { afterEach, describe, expect, it, vi } from 'vitest';
import { type ConclaveClient } from './client.js';
import { configClass } from './config/model/config-class.js';
import { type ConfigOptions, internal } from './config/model/config-options.js';
import { setPreloaded } from './config/model/preloaded.js';
import { type ConfigRef } from './config/serving/config-ref.js';
import { FakeCenter } from './config/testing/fake-center.js';
import { firstDocuments } from './preload/application.js';
import { PreloadedInstance } from './preload/instance.js';
import { Rejections } from './preload/rejections.js';
import { type PreloadPlan, Variables } from './preload/variables.js';
import { planOf } from './process/process-plan.js';

afterEach(() => setPreloaded(undefined));

type Values = Record<string, unknown>;
type Subscribe = (ref: ConfigRef<Values>, client: ConclaveClient) => unknown;

const properties = {
  fee: { path: 'FEE', parse: Number, default: 0 },
  host: { path: 'DB_HOST' },
  banner: { path: 'banner' },
};
const validate = (value: object) => ({ value: value as Values });
const Shop = configClass({ name: 'Shop', namespace: 'env', properties, validate });

async function preloadedClient(options: Partial<ConfigOptions>, environment = {}) {
  const center = new FakeCenter();
  const publish = async (values: object): Promise<void> => {
    center.publish({ env: { content: JSON.stringify(values) } });
    await center.clock.settle();
  };
  await publish({ FEE: '2', DB_HOST: 'one' });
  const url = parseConnectionUrl('conclave://localhost?env=dev&app=shop');
  const plan = planOf('preload', { url, read: () => 'FEE=\nDB_HOST=\n' }) as PreloadPlan;
  const context = { environment, root: '/', fileValues: {}, loadSchema: undefined, warn: vi.fn() };
  const variables = new Variables(plan, context);
  const preloaded = new PreloadedInstance(variables, {
    rejections: new Rejections(center.cache, ['rejected']),
    schema: undefined,
    appKey: () => undefined,
    abandoned() {},
    close() {},
  });
  const wiring = { report: true, [internal]: { preloaded } };
  const own = { environment, report: true, [internal]: { preloaded, role: 'preload' } };
  await variables.apply(await firstDocuments(center.client(own), plan));
  setPreloaded(preloaded);
  const client = center.client({ ...options, environment, ...wiring });
  const warnings = (code: string) =>
    center.warnings.filter((warning) => warning.code === code).map(({ message }) => message);
  return { client, publish, warnings };
}

describe('liveVariables of a client without NestJS', () => {
  it('follow releases, while other variables keep their startup values', async () => {
    const { client, publish } = await preloadedClient({ liveVariables: ['FEE'] });
    const shop = await client.config.ref(Shop);
    await publish({ FEE: '3', DB_HOST: 'two' });
    expect(shop.value).toEqual({ fee: 3, host: 'one' });
    expect(client.config.current('env')?.tree).toEqual({ FEE: '3', DB_HOST: 'one' });
  });

  it('get their default when a release removes the key', async () => {
    const { client, publish, warnings } = await preloadedClient({ liveVariables: ['FEE'] });
    const shop = await client.config.ref(Shop);
    await publish({ DB_HOST: 'one' });
    expect([shop.value['fee'], warnings('restart-needed')]).toEqual([0, []]);
  });

  it('keep a value that was set before the process started', async () => {
    const { client, publish } = await preloadedClient({ liveVariables: ['FEE'] }, { FEE: '9' });
    const shop = await client.config.ref(Shop);
    await publish({ FEE: '3', DB_HOST: 'one' });
    expect(shop.value['fee']).toBe(9);
  });

  it('warn of a name that no release may set', async () => {
    const { warnings } = await preloadedClient({ liveVariables: ['FEES'] });
    expect(warnings('variable-not-permitted')).toEqual([expect.stringContaining('has FEES,')]);
  });

  it.for(['FEE', ['db.host'], [1]])('cannot be %j', async (liveVariables) => {
    await expect(preloadedClient({ liveVariables } as never)).rejects.toThrow(
      'must be a list of variable names',
    );
  });
});

describe('a subscription that can never emit a release', () => {
  const { fee, host } = properties;
  const Fixed = configClass({ name: 'Fixed', namespace: 'env', properties: { fee, host }, validate });
  const Whole = configClass({ name: 'Whole', namespace: 'env', validate });
  const select =
    (pick: (values: Values) => unknown): Subscribe =>
    (ref) =>
      ref.select(pick).subscribe();
  const changes: Subscribe = (ref) => ref.changes$.subscribe();
  const handler =
    (keys?: string[]): Subscribe =>
    (ref, client) =>
      client.config.onChange(ref, () => undefined, keys && { keys });

  it.for<[string, typeof Shop, Subscribe, Partial<ConfigOptions>, string?]>([
    ['select of a variable', Shop, select((shop) => shop['fee']), {}, 'FEE'],
    ['select of a live variable', Shop, select((shop) => shop['fee']), { liveVariables: ['FEE'] }],
    [
      'select next to a live variable',
      Shop,
      select((shop) => shop['host']),
      { liveVariables: ['FEE'] },
      'DB_HOST',
    ],
    ['select of a key that is no variable', Shop, select((shop) => shop['banner']), {}],
    ['select of a declared restart-only key', Shop, select((shop) => shop['fee']), { restartOnly: ['FEE'] }],
    ['select of a class without properties', Whole, select((all) => all['FEE']), {}, 'FEE'],
    ['changes$ of variables', Fixed, changes, {}, 'FEE, DB_HOST'],
    ['changes$ with one live variable', Fixed, changes, { liveVariables: ['FEE'] }],
    ['a handler of a variable', Shop, handler(['host']), {}, 'DB_HOST'],
    ['a handler of all keys', Shop, handler(undefined), {}],
    ['no subscription', Fixed, (ref) => ref.value, {}],
  ])('warns once: %s', async ([, Class, subscribe, options, named]) => {
    const { client, warnings } = await preloadedClient(options);
    const ref = await client.config.ref(Class);
    subscribe(ref, client);
    subscribe(ref, client);
    const expected = expect.stringMatching(`changes ${named}; .* liveVariables`);
    expect(warnings('variable-not-live')).toEqual(named === undefined ? [] : [expected]);
  });
});
