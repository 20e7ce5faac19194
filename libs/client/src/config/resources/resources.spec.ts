import { CronTime } from 'cron';
import { beforeEach, describe, expect, it } from 'vitest';
import { ClosedError } from '../../base/errors.js';
import { internalsOf } from '../config-internals.js';
import { configClass } from '../model/config-class.js';
import { type ConfigOptions } from '../model/config-options.js';
import { FakeCenter } from '../testing/fake-center.js';
import { type BuildContext, type ResourceOptions } from './resource.js';

interface Login {
  readonly password: string;
  readonly size: number;
}

const Login = configClass<Login>({
  name: 'Login',
  namespace: 'db',
  properties: { password: { path: 'db.password' }, size: { default: 1 } },
  validate: (value) => ({ value }) as never,
});
const denied = Object.assign(new Error('password hunter2 is wrong'), { code: '28P01' });

let center: FakeCenter;
let log: string[];
beforeEach(() => void ([center, log] = [new FakeCenter(), []]));

const sleep = (ms: number) => new Promise<void>((resolve) => center.clock.setTimer(ms, resolve));
const release = async (password: string, size = 1) => {
  center.publish({ db: { content: `db.password: ${password}\nsize: ${size}` } });
  await center.clock.advance(10);
};

async function start(
  options: Partial<ResourceOptions<Login, string>> = {},
  config: Partial<ConfigOptions> = {},
) {
  await release('one');
  const client = center.client(config);
  const resource = await client.config.resource(await client.config.ref(Login), {
    name: 'database',
    keys: ['password'],
    create: ({ password }) => (log.push(`create ${password}`), password),
    verify: (password) => (password.startsWith('bad') ? Promise.reject(denied) : undefined),
    dispose: (password) => log.push(`dispose ${password}`),
    ...options,
  });
  const { outcomes, rotations } = internalsOf(client.config)!;
  const outcome = () => outcomes.outcomeOf('shop/db', 'shop/db', []);
  const previous = () => rotations.of('shop/db', 'shop/db').map(({ path, state }) => `${path} ${state}`);
  return { client, resource, outcome, previous };
}

describe('a resource', () => {
  it('is rebuilt only for its keys, and the old object closes after its last user', async () => {
    const { resource, outcome, previous } = await start();
    await release('one', 2);
    expect([log, outcome().state, previous()]).toEqual([['create one'], 'not-exercised', []]);
    const operation = resource.use((password) => sleep(5_000).then(() => password));
    await release('two', 2);
    expect([resource.current, outcome().state, previous()]).toEqual(['two', 'working', ['db.password open']]);
    await center.clock.advance(5_000);
    expect([await operation, log.at(-1), previous()]).toEqual(['one', 'dispose one', ['db.password closed']]);
  });

  it.each([
    [1_000, ['create one', 'use one', 'dispose one']],
    [60_000, ['create one', 'dispose one']],
  ])("stays usable while close() waits for a leader's work of %d ms", async (workMs, expected) => {
    const { client, resource } = await start();
    const work = (): Promise<void> =>
      sleep(workMs).then(() => resource.use((password) => void log.push(`use ${password}`)));
    void client.elections.election('e').runAsLeader(work);
    await center.clock.settle();
    await Promise.all([client.close(), center.clock.advance(5_000)]);
    expect(log).toEqual(expected);
  });

  it('is disposed of within close() although a job outlasts the drain', async () => {
    const { client } = await start({ dispose: () => sleep(700).then(() => void log.push('disposed')) });
    const hang = (): Promise<void> => new Promise(() => void log.push('job'));
    client.schedules.job('sync', hang, { parser: CronTime, schedule: { expression: '* * * * * *' } });
    await center.clock.advance(1_500);
    const closed = client.close().then(() => log.push('closed'));
    await Promise.all([closed, center.clock.advance(6_000)]);
    expect([...new Set(log)]).toEqual(['create one', 'job', 'disposed', 'closed']);
  });

  it('ends a hold at the deadline, and says so', async () => {
    const { resource, previous } = await start({ drain: '2s' });
    const { signal } = resource.hold();
    await release('two');
    await center.clock.advance(1_900);
    expect(signal.aborted).toBe(false);
    await center.clock.advance(200);
    expect([signal.aborted, log.at(-1)]).toEqual([true, 'dispose one']);
    expect(center.warnings.at(-1)?.message).toContain('increase drain');
    expect(previous()).toEqual(['db.password interrupted']);
    await release('three');
    expect(previous()).toEqual(['db.password closed']);
  });

  it('keeps the old object after a failure, and retries until the database is back', async () => {
    let isDown = false;
    const { resource, outcome } = await start({
      verify: () => (isDown ? Promise.reject(denied) : undefined),
    });
    isDown = true;
    await release('two');
    expect(outcome()).toEqual({ state: 'failed', cause: 'resource', reason: 'database threw Error (28P01)' });
    await center.clock.advance(600_000);
    expect(resource.current).toBe('one');
    expect(log.filter((line) => line === 'create two').length).toSatisfy((count) => count > 9 && count < 60);
    isDown = false;
    await center.clock.advance(60_000);
    expect([resource.current, outcome()]).toEqual(['two', { state: 'working', checks: { resource: 1 } }]);
  });

  it('works again at once after a rollback, even while a build hangs', async () => {
    const create = ({ password }: Login) =>
      password === 'one' ? password : new Promise<string>(() => undefined);
    const { outcome, previous } = await start({ create });
    await release('two');
    expect(outcome()).toEqual({ state: 'in-progress', cause: 'resource' });
    await center.clock.advance(20_000);
    expect(outcome()).toMatchObject({ state: 'failed', reason: 'database was not ready within 20000 ms' });
    await release('one');
    expect([outcome().state, previous()]).toEqual(['working', ['db.password abandoned']]);
  });

  it.each([0, 19_000, 25_000])(
    'builds corrected values %i ms after a build that never ends',
    async (delayMs) => {
      const verify = (password: string) =>
        password === 'hangs' ? new Promise(() => undefined) : sleep(5_000);
      const starting = start({ verify });
      await center.clock.advance(100);
      await center.clock.advance(6_000);
      const { resource, outcome, previous } = await starting;
      await release('hangs');
      await center.clock.advance(delayMs);
      await release('two');
      const states = new Set<string>();
      for (let second = 0; second < 26; second += 1)
        states.add(await center.clock.advance(1_000).then(() => outcome().state));
      expect([resource.current, [...states]]).toEqual(['two', ['in-progress', 'working']]);
      expect(previous()).toEqual(['db.password abandoned']);
      await release('three');
      await center.clock.advance(6_000);
      expect(previous()).toEqual(['db.password closed']);
    },
  );

  it('stops retrying the same values after three abandoned builds, and disposes of their late results', async () => {
    const late: (() => void)[] = [];
    const create = ({ password }: Login) =>
      password === 'slow' ? new Promise<string>((resolve) => late.push(() => resolve(password))) : password;
    const { resource, outcome, previous } = await start({ create });
    await release('slow');
    await center.clock.advance(600_000);
    expect([late.length, outcome().reason]).toEqual([
      3,
      expect.stringContaining('3 builds with these values'),
    ]);
    await release('two');
    expect([resource.current, previous()]).toEqual(['two', ['db.password abandoned']]);
    for (const finish of late) finish();
    await center.clock.advance(1);
    expect(log).toEqual(['dispose one', 'dispose slow', 'dispose slow', 'dispose slow']);
    expect([resource.current, previous()]).toEqual(['two', ['db.password closed']]);
  });

  it('does not count an object as closed when its disposal has failed', async () => {
    const { previous } = await start({ dispose: () => Promise.reject(new Error('busy')) });
    await release('two');
    await release('three');
    expect(previous()).toEqual(['db.password unclosed']);
  });

  it('fails the start with the error of its first build, and leaves nothing open', async () => {
    await expect(start({ verify: () => false })).rejects.toThrow(
      'the verification of database returned false',
    );
    await center.clock.advance(1);
    expect(log).toEqual(['create one', 'dispose one']);
  });

  it('warns of a key that only a restart changes', async () => {
    await start({}, { restartOnly: ['db'] });
    expect(center.warnings.at(-1)?.message).toContain('database does not follow db.password');
  });

  it.each([
    [{ keys: ['pasword'] }, 'keys must list properties of its config class (password, size)'],
    [{ keys: [] }, 'keys must list'],
    [{ dispose: undefined }, 'dispose must be a function'],
    [{ name: '' }, 'pass a name'],
    [{ timeout: 0 }, 'must be greater than 0'],
  ])('rejects the options %j', async (options, message) => {
    await expect(start(options as never)).rejects.toThrow(message);
  });
});

interface Made {
  readonly password: string;
  readonly holds: Set<object>;
  disposals: number;
  /** When it was last the current object. */
  currentAt: number;
}

it.each(Array.from({ length: 40 }, (_, at) => at + 1))(
  'disposes of each generation once, and of none that is held within the deadline (seed %i)',
  async (seed) => {
    let state = seed * 2_654_435_761;
    const below = (limit: number) =>
      Math.floor(((state = (state * 48_271) % 2_147_483_647) / 2_147_483_647) * limit);
    const pick = <T>(...items: T[]) => items[below(items.length)]!;
    const now = () => center.clock.monotonic();
    const [made, faults, drainMs] = [[] as Made[], [] as string[], 4_000];
    const [beginnings, building] = [new Map<AbortSignal, number>(), new Set<AbortSignal>()];
    let isCalm = true;
    const step = async (chance: number, { signal }: BuildContext) => {
      if (isCalm) return;
      if (!beginnings.has(signal)) beginnings.set(signal, now());
      if ([...building].some((other) => now() < beginnings.get(other)! + 3_000))
        faults.push('two builds at once');
      building.add(signal);
      await sleep(pick(0, 20, 700, 3_500));
      building.delete(signal);
      if (below(100) < chance) throw denied;
    };
    const { client, resource, outcome } = await start({
      ...{ drain: drainMs, timeout: '3s' },
      create: async ({ password }: Login, context: BuildContext) => {
        await step(15, context);
        return made[made.push({ password, holds: new Set(), disposals: 0, currentAt: -Infinity }) - 1];
      },
      verify: (_: Made, context: BuildContext) => step(25, context),
      dispose: async (object: Made) => {
        object.disposals += 1;
        if (object.holds.size > 0 && now() < object.currentAt + drainMs)
          faults.push('disposed of while held');
        await sleep(pick(0, 500));
      },
    } as never);
    const use = () =>
      resource.use(async (value) => {
        const [object, hold] = [value as unknown as Made, {}];
        if (object.disposals > 0) faults.push('used after its disposal');
        object.currentAt = now();
        object.holds.add(hold);
        await sleep(pick(1, 300, 3_000, 9_000));
        object.holds.delete(hold);
      });
    isCalm = false;
    for (let operation = 0; operation < 60; operation += 1) {
      if (below(3) === 0) await release(pick('one', 'two', 'three', `p${operation}`), below(2));
      else void use();
      await center.clock.advance(pick(0, 10, 400, 2_500));
    }
    if (seed % 2 === 0) {
      isCalm = true;
      await release('last');
      await center.clock.advance(120_000);
      expect([resource.current, outcome().state]).toMatchObject([{ password: 'last' }, 'working']);
      expect(made.filter(({ disposals }) => disposals === 0)).toHaveLength(1);
    }
    await Promise.all([client.close(), center.clock.advance(120_000)]);
    await expect(use()).rejects.toThrow(ClosedError);
    expect(faults).toEqual([]);
    expect(made.map(({ disposals }) => disposals)).toEqual(made.map(() => 1));
  },
);

it.each<[string, object, string]>([
  ['invalid value for parameter "statement_timeout": "5x"', { code: '22023' }, 'rejected'],
  ['getaddrinfo ENOTFOUND timeout.example', { code: 'ENOTFOUND' }, 'rejected'],
  ['The "timeout" argument must be of type number', { code: 'ERR_INVALID_ARG_TYPE' }, 'rejected'],
  ['connectTimeoutMS must be an integer', {}, 'rejected'],
  ['Connection terminated due to connection timeout', {}, 'timeout'],
  ['timeout expired', {}, 'timeout'],
  ['Timeout acquiring a connection.', {}, 'timeout'],
  ['Command timed out', {}, 'timeout'],
  ['connect ETIMEDOUT', {}, 'timeout'],
  ['queryA ETIMEOUT db', {}, 'timeout'],
  ['no response', { code: 'PROTOCOL_SEQUENCE_TIMEOUT' }, 'timeout'],
  ['no response', { name: 'ConnectionTimeoutError' }, 'timeout'],
])('preflight counts the error %j with %j as %s', async (message, fields, state) => {
  const verify = (password: string): void => {
    if (password === 'two') throw Object.assign(new Error(message), fields);
  };
  const { client } = await start({ preflight: true, verify });
  const view = { ...client.config.current('db')!, values: new Map([['db.password', 'two']]) };
  const [candidate] = internalsOf(client.config)!.resources.candidates('shop/db', view);
  expect((await candidate!.try()).state).toBe(state);
});
