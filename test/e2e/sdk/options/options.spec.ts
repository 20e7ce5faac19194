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
  const client = createClient({ ...connection, config: { app: 'shop', cache: false, report: false } });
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

  it.each(Object.entries(optionCalls))(
    'causes one warning with a suggestion: %s',
    async (_, [meant, call]) => {
      // Some calls fail for other reasons, such as a lease that does not exist.
      await Promise.allSettled([call({ [`${meant}z`]: 1 }, world)]);
      expect(messages).toEqual([
        expect.stringContaining(`: the option '${meant}z' is ignored; did you mean '${meant}'?`),
      ]);
    },
  );

  it('is reported once per place, and the call still works', async () => {
    const typo: object = { wiat: '1s', unset: undefined };
    const mutex = () => world.client.locks.mutex('a');
    for (const round of [1, 2]) expect(await mutex().run(() => Promise.resolve(round), typo)).toBe(round);
    await mutex().acquire(typo);
    expect(messages).toEqual([
      "lock.run(): the option 'wiat' is ignored; did you mean 'wait'?",
      "lock.acquire(): the option 'wiat' is ignored; did you mean 'wait'?",
    ]);
  });

  it('is found in nested options, and goes to the logger', async () => {
    const warn = vi.fn();
    const options: object = { app: 'shop', retry: { bsae: 1 }, keepalive: { constructor: 1 } };
    const telemetry = { logger: { warn, debug: vi.fn(), info: vi.fn(), error: vi.fn() } };
    await createClient({ endpoints: [world.endpoint], telemetry, ...options }).close();
    expect(warn.mock.calls).toEqual(
      [
        "'app' is ignored; did you mean 'config.app'?",
        "'retry.bsae' is ignored; did you mean 'retry.base'?",
        "'keepalive.constructor' is ignored; valid options: time, timeout",
      ].map((text) => [`createClient(): the option ${text}`, { code: 'unknown-option' }]),
    );
    expect(messages).toEqual([]);
  });

  it('fails to compile in a literal for @WithLock, but not in a shared object', () => {
    const shared = { ttl: '5s', queue: 'mail' } as const;
    const untyped = JSON.parse('{}') as ReturnType<typeof JSON.parse>;
    class Worker {
      // @ts-expect-error tll is not an option
      @nest.WithLock('a', { wait: 0, tll: '5s' })
      async misspelled(): Promise<void> {}

      @nest.WithLock('a', shared)
      @nest.WithLock<nest.WithLockOptions>('b', { wait: 0 })
      @nest.WithLock('c', untyped)
      result(): Promise<number> {
        return Promise.resolve(1);
      }
    }
    expect(new Worker()).toBeDefined();
    expect(messages).toEqual([expect.stringContaining("'tll'"), expect.stringContaining("'queue'")]);
  });
});

describe('a misplaced option', () => {
  it('names the function that takes wait', () => {
    world.client.locks.mutex('a', { wait: '1s' } as object);
    expect(messages).toEqual([
      "locks.mutex(): the option 'wait' is ignored; pass it to acquire() or run() of the lock",
    ]);
  });

  it('is reported when useFactory returns a name', async () => {
    await started(
      nest.ConclaveModule.forRootAsync({ useFactory: () => ({ ...world.connection, name: 'b' }) }),
    );
    expect(messages).toEqual([expect.stringContaining("'name' is ignored; pass it next to useFactory")]);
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

  const rename = "rename it to 'connection'";

  it.for<[string, (options: object) => unknown, string]>([
    ['forFeature()', (options) => nest.ConclaveModule.forFeature([], options), rename],
    ['@InjectConfig', (options) => nest.InjectConfig(Billing, options), rename],
    ['@OnConfigChange', (options) => nest.OnConfigChange(Billing, options), rename],
    ['@RolloutHealthCheck', (options) => nest.RolloutHealthCheck(options), rename],
    ['isHealthy()', (options) => new nest.ConclaveHealthIndicator(null!).isHealthy('a', options), rename],
    ['@WithLock', (options) => nest.WithLock('job', options), 'delete it.'],
  ])('cannot be given as name to %s', async ([place, call, remedy]) => {
    await expect(async () => call({ name: 'shared' })).rejects.toThrow(
      `${place} has no option 'name'; ${remedy}`,
    );
    expect(messages).toEqual([]);
  });
});
