import { type ClientWarning, type ConclaveClient, createClient } from '@conclave/client';
import * as nest from '@conclave/client/nest';
import { type EmbeddedMember, fakeConclave, startEmbedded } from '@conclave/client/testing';
import { Injectable, Logger } from '@nestjs/common';
import { Test } from '@nestjs/testing';
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, it, vi } from 'vitest';
import { functionsWithOptions } from './functions-with-options.js';
import { Billing, exemptions, optionCalls, type OptionWorld, started } from './option-calls.js';

let member: EmbeddedMember;
let world: OptionWorld;
let messages: string[];

/** An error in these would keep a lock, a leadership or a lease. */
const releasing = ['ConclaveClient.close', 'KvStore.leaseRevoke', 'Leadership.resign', 'Leases.revoke'];

beforeAll(async () => {
  member = await startEmbedded({ port: 0 });
});
afterAll(() => member.stop());

beforeEach(() => {
  messages = [];
  const record = (message: unknown): void => {
    if (String(message).includes('is ignored')) messages.push(String(message));
  };
  vi.spyOn(process, 'emitWarning').mockImplementation(record);
  vi.spyOn(Logger.prototype, 'warn').mockImplementation(record);
  const endpoint = member.address!;
  const connection = { endpoints: [endpoint], onWarning: ({ message }: ClientWarning) => record(message) };
  const client = createClient({
    ...connection,
    scope: 'app',
    config: { app: 'shop', env: 'dev', cache: false, report: false },
  });
  world = { client, endpoint, connection };
});
afterEach(async () => {
  await world.client.close();
  vi.restoreAllMocks();
});

describe('a misspelled option', () => {
  it('has a test for every function of the API reports that takes options', () => {
    expect([...Object.keys(optionCalls), ...Object.keys(exemptions)].sort()).toEqual(
      functionsWithOptions(['client.api.md', 'nest.api.md']),
    );
  });

  it.each(Object.entries(optionCalls).filter(([name]) => !releasing.includes(name)))(
    'causes an error with a suggestion: %s',
    async (_, [meant, call]) => {
      await expect(async () => call({ [`${meant}z`]: 1 }, world)).rejects.toThrow(
        new RegExp(`: the option '${meant}z' is not supported.* Delete it.*did you mean '${meant}'\\?$`),
      );
      expect(messages).toEqual([]);
    },
  );

  it.each(releasing)('only causes a warning: %s', async (name) => {
    const [meant, call] = optionCalls[name]!;
    const [result] = await Promise.allSettled([call({ [`${meant}z`]: 1 }, world)]);
    // The lease of a call does not exist.
    if (result.status === 'rejected') expect(result.reason).toMatchObject({ code: 'lease-not-found' });
    expect(messages).toEqual([
      expect.stringContaining(`: the option '${meant}z' is ignored; did you mean '${meant}'?`),
    ]);
  });

  it('does not keep a leadership, and is reported once', async () => {
    const election = world.client.elections.election('resigning');
    for (const round of [1, 2]) await (await election.campaign()).resign({ round } as object);
    expect(await election.leader()).toBeNull();
    expect(messages).toHaveLength(1);
  });

  it('is no option if it is undefined', async () => {
    const unset: object = { wiat: undefined };
    expect(await world.client.locks.mutex('a', unset).run(() => Promise.resolve(1), unset)).toBe(1);
  });

  it.for([
    [{ app: 'shop' }, /'app' is not supported.*did you mean 'config.app'/],
    [{ retry: { bsae: 1 } }, /'retry.bsae' is not supported.*did you mean 'retry.base'/],
    [
      { keepalive: { constructor: 1 } },
      /'keepalive.constructor' is not supported.*valid options: time, timeout/,
    ],
  ] as [object, RegExp][])('is found in nested options: %j', ([options, message]) => {
    expect(() => createClient({ endpoints: [world.endpoint], ...options })).toThrow(message);
  });

  it('fails to compile in a literal for @WithLock', () => {
    const shared = { ttl: '5s' } as const;
    const untyped = JSON.parse('{}') as ReturnType<typeof JSON.parse>;
    class Worker {
      @nest.WithLock('a', shared)
      @nest.WithLock<nest.WithLockOptions>('b', { wait: 0 })
      @nest.WithLock('c', untyped)
      result(): Promise<number> {
        return Promise.resolve(1);
      }
    }
    expect(new Worker()).toBeDefined();
    // @ts-expect-error tll is not an option
    expect(() => nest.WithLock('a', { wait: 0, tll: '5s' })).toThrow("'tll'");
  });
});

describe('a misplaced option', () => {
  it('names the function that takes it, and writes nothing', async () => {
    const { kv, locks } = world.client;
    expect(() => locks.mutex('a', { wait: '1s' } as object)).toThrow('pass it to acquire() or run()');
    await expect(locks.mutex('b').acquire({ scope: 'env' } as object)).rejects.toThrow('pass it to mutex()');
    await expect(kv.put('invitation', 'x', { ttl: '10s' } as object)).rejects.toThrow(
      'leases.grant({ ttl })',
    );
    expect([await locks.mutex('b').queue(), await kv.get('invitation')]).toEqual([[], null]);
  });

  it('fails the start when useFactory returns a name', async () => {
    const useFactory = () => ({ ...world.connection, name: 'b' });
    await expect(started(nest.ConclaveModule.forRootAsync({ useFactory }))).rejects.toThrow(
      /'name' is not supported.*pass it next to useFactory/,
    );
  });
});

describe('the option connection', () => {
  it('selects the connection in every decorator', async () => {
    const [own, other] = [fakeConclave(), fakeConclave()];
    const shared = { connection: 'shared' };
    const isHeldInOther = async () => (await other.client().locks.mutex('job').queue()).length > 0;
    const onChange = vi.fn();

    @Injectable()
    class Worker {
      @nest.InjectConclave(shared) readonly client!: ConclaveClient;
      @nest.InjectLock('job', shared) readonly lock!: unknown;
      @nest.InjectElection('lead', shared) readonly election!: unknown;
      @nest.InjectConfig(Billing, shared) readonly billing!: unknown;

      @nest.OnConfigChange(Billing, { ...shared, initial: true })
      changed(): void {
        onChange();
      }

      @nest.RolloutHealthCheck(shared)
      check(): void {}

      @nest.WithLock('job', shared)
      withConnection(): Promise<boolean> {
        return isHeldInOther();
      }
    }
    // The default connection has no app and no feature, so only `shared` can satisfy the decorators.
    const app = await Test.createTestingModule({
      imports: [
        nest.ConclaveModule.forRoot(own.connection),
        nest.ConclaveModule.forRoot({ ...other.connection, name: 'shared', app: 'shop' }),
        nest.ConclaveModule.forFeature([Billing], { ...shared, locks: ['job'], elections: ['lead'] }),
      ],
      providers: [Worker],
    }).compile();
    const worker = app.get(Worker);
    const addHealthCheck = vi.spyOn(worker.client.config, 'addHealthCheck');
    await app.init();
    expect(worker.client.config.identity?.app).toBe('shop');
    expect(await worker.withConnection()).toBe(true);
    expect(onChange).toHaveBeenCalledOnce();
    expect(addHealthCheck).toHaveBeenCalledOnce();
    expect(messages).toEqual([]);
    await app.close();
  });

  it.for<[string, (options: object) => unknown]>([
    ['forFeature()', (options) => nest.ConclaveModule.forFeature([], options)],
    ['@InjectConfig', (options) => nest.InjectConfig(Billing, options)],
    ['@OnConfigChange', (options) => nest.OnConfigChange(Billing, options)],
    ['@RolloutHealthCheck', (options) => nest.RolloutHealthCheck(options)],
    ['isHealthy()', (options) => new nest.ConclaveHealthIndicator(null!).isHealthy('a', options)],
    ['@WithLock', (options) => nest.WithLock('job', options)],
  ])('cannot be given as name to %s', async ([place, call]) => {
    const failure = expect(async () => call({ name: 'shared' })).rejects;
    await failure.toThrow(`${place}: the option 'name' is not supported`);
    await failure.toThrow(/Delete it.*use 'connection'/);
  });
});
