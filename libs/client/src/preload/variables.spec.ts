import { decodeInstance, instanceKey, parseConnectionUrl } from '@conclave/config-model';
import Joi from 'joi';
import { beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest';
import { type ConclaveClient } from '../client.js';
import { configClass } from '../config/model/config-class.js';
import { internal, type InternalConfigOptions } from '../config/model/config-options.js';
import { RowPlacement } from '../instance/row-placement.js';
import { FakeCenter } from '../config/testing/fake-center.js';
import { firstDocuments } from './application.js';
import { PreloadedInstance } from './instance.js';
import { envFileValues } from '../process/application-files.js';
import { type Environment } from '../process/marks.js';
import { planOf } from '../process/process-plan.js';
import { Rejections } from './rejections.js';
import { schemaIn } from './schema.js';
import { type PreloadPlan, Variables } from './variables.js';

const key = instanceKey({ env: 'dev', app: 'shop', instance: 'pod-1' });
const schema = Joi.object({
  PORT: Joi.number().port().required(),
  TIMEOUT: Joi.number()
    .max(60)
    .custom((seconds: number) => seconds * 1_000),
  apiKey: Joi.string().when('PAYMENTS', { is: 'on', then: Joi.required() }),
});

let center: FakeCenter;
let files: Record<string, string>;
let warnings: string[];

beforeEach(() => {
  center = new FakeCenter();
  center.publish({
    env: { content: 'PORT: "80"\napiKey: a\ndb: { host: h }\nNODE_OPTIONS: --inspect\nOTHER: 1' },
  });
  files = { '.env.example': '# Server\nPORT=3000\napiKey=\nDB_HOST=\nOPTIONAL=\nNODE_OPTIONS=\n' };
  warnings = [];
});

function plan(query: string) {
  const url = parseConnectionUrl(`conclave://localhost?env=dev&app=shop${query && `&${query}`}`);
  return planOf('preload', { url, read: (path) => files[path] }) as PreloadPlan;
}

async function preload(
  environment: Environment = {},
  { query = '', hasSchema = false, fromFiles = {} } = {},
) {
  const loadSchema = hasSchema ? () => Promise.resolve(schemaIn({ schema })) : undefined;
  const variables = new Variables(plan(query), {
    environment,
    root: '/app',
    fileValues: envFileValues((path) => files[path]),
    fromFiles,
    loadSchema,
    warn: (text) => warnings.push(text),
  });
  const rejections = new Rejections(center.cache, ['rejected']);
  await rejections.load();
  const preloaded = new PreloadedInstance(variables, {
    rejections,
    schema: hasSchema ? 'schema.js' : undefined,
    appKey: () => undefined,
    abandoned() {},
    close: () => void own.close(),
  });
  const options: Partial<InternalConfigOptions> = { report: true, [internal]: { preloaded } };
  const client = (instanceId = 'pod-1', overrideFile?: string): ConclaveClient =>
    center.client({ ...options, instanceId, ...(overrideFile && { overrideFile }) });
  const ownOptions: Partial<InternalConfigOptions> = {
    report: true,
    [internal]: { preloaded, role: 'preload' },
  };
  const own = center.client(ownOptions);
  await variables.apply(await firstDocuments(own, variables.plan));
  await preloaded.reader?.saveCache();
  const { CONCLAVE_PRELOADED: _marks, ...values } = environment;
  return { values, own, client, preloaded };
}

async function publish(content: string): Promise<void> {
  center.publish({ env: { content } });
  await center.clock.advance(2_000);
}

async function report() {
  await center.clock.advance(2_000);
  return decodeInstance((await center.world.client().kv.get(key))!.text);
}

const reported = async () => (await report()).namespaces.get('shop/env')!;

describe('preloaded variables', () => {
  it('are those in .env.example, with imported names unchanged, and never one of the runtime', async () => {
    expect((await preload()).values).toEqual({ PORT: '80', apiKey: 'a', DB_HOST: 'h' });
    expect(warnings).toEqual([
      expect.stringContaining('no variable is set for NODE_OPTIONS, OTHER in shop/env'),
    ]);
    expect(center.cache.states.size).toBe(1);
  });

  it('get a prefix, unless they have it', async () => {
    await publish('APP_PORT: "1"\nretry: { max: 2 }');
    const { values } = await preload({}, { query: 'namespaces=shop/env&prefix=APP' });
    expect(values).toEqual({ APP_PORT: '1', APP_RETRY_MAX: '2' });
  });

  it('keep their values, and await a restart only for keys that a restart would change', async () => {
    center.publish({ first: { content: 'DB_HOST: first' } });
    await publish('PORT: "80"\napiKey: a\nDB_HOST: h');
    const environment: Environment = { apiKey: '' };
    await preload(environment, { query: 'namespaces=shop/first,shop/env' });
    expect(warnings).toEqual([]);
    await publish('PORT: "81"\napiKey: b\nDB_HOST: hidden\nOPTIONAL: new\nOTHER: 2');
    expect(environment).toMatchObject({ PORT: '80', apiKey: '', DB_HOST: 'first' });
    expect(await reported()).toMatchObject({
      state: 'applied',
      awaitsRestart: ['OPTIONAL', 'PORT'],
      overridden: ['apiKey'],
    });
    expect(warnings).toEqual([expect.stringContaining('apiKey is already set')]);
  });

  it('are reported as overridden when the application replaces them', async () => {
    const environment: Environment = {};
    await preload(environment);
    environment['PORT'] = '3000';
    expect((await reported()).overridden).toEqual(['PORT']);
    expect(warnings.slice(1)).toEqual([expect.stringContaining('replaced the released value of PORT')]);
  });

  it('start from the last release that the schema accepted', async () => {
    const { own } = await preload({}, { hasSchema: true });
    await publish('PORT: "81"');
    await publish('PORT: "99999"');
    expect(await reported()).toMatchObject({ state: 'rejected', error: '"PORT" must be a valid port' });
    await own.close();
    expect((await preload({}, { hasSchema: true })).values).toEqual({ PORT: '81' });
  });

  it('start from that release after a process without the schema has cached another', async () => {
    const { own, client } = await preload({}, { hasSchema: true });
    const application = client();
    application.config.document$('env').subscribe();
    await publish('PORT: "81"');
    await Promise.all([application.close(), own.close()]);
    // A process without a schema reads only this entry.
    const shared = () =>
      String(center.cache.states.get('config/dev/shop')?.entries.map(({ value }) => value));
    expect(shared()).toContain('81');

    await publish('PORT: "99999"');
    await (await preload()).own.close();
    expect(shared()).toContain('99999');
    expect((await preload({}, { hasSchema: true })).values).toEqual({ PORT: '81' });
  });

  it('start from the shared cache until the schema has accepted a release', async () => {
    await (await preload()).own.close();
    await publish('PORT: "99999"');
    expect((await preload({}, { hasSchema: true })).values).toMatchObject({ PORT: '80' });
  });

  it('replace those from --env-file, and keep the other lines of that file', async () => {
    const fromFiles = { apiKey: 'old', OPTIONAL: '1' };
    const { values } = await preload({ ...fromFiles, DB_HOST: 'local-db' }, { fromFiles, hasSchema: true });
    expect(values).toMatchObject({ DB_HOST: 'local-db', OPTIONAL: '1', PORT: '80' });
    expect(values['apiKey']).toBe((await preload()).values['apiKey']);
  });

  it('are validated and required with the lines of --env-file, which a removed key returns to', async () => {
    const fromFiles = { PORT: '1' };
    const options = { fromFiles, hasSchema: true, query: 'vars=PORT,apiKey' };
    const { values, own } = await preload({ ...fromFiles }, options);
    expect(values['PORT']).toBe('80');
    await publish('apiKey: a');
    expect((await reported()).error).toBeUndefined();
    await own.close();
    expect((await preload({ ...fromFiles }, options)).values).toEqual({ PORT: '1', apiKey: 'a' });
  });

  it('need an environment in the URL', () => {
    const url = parseConnectionUrl('conclave://localhost?app=shop');
    expect(() => planOf('preload', { url, read: () => undefined })).toThrow('names no environment');
    expect(planOf('run', { url, read: () => undefined }).env).toBe('dev');
  });

  it('do not name .env for a variable that has another value', async () => {
    files['.env'] = 'DB_HOST=old-db';
    await preload({ DB_HOST: 'local-db' });
    expect(warnings.join()).not.toContain('DB_HOST');
  });

  it('are validated without the values of the previous release, but with those of .env', async () => {
    const { own } = await preload({}, { hasSchema: true });
    await publish('apiKey: a');
    expect((await reported()).error).toBe('"PORT" is required');
    await own.close();
    files['.env'] = 'PORT=1';
    expect((await preload({}, { hasSchema: true })).values).toEqual({ apiKey: 'a' });
  });

  it("are validated without the schema's own results, which ConfigModule copies into the environment", async () => {
    const environment: Environment = {};
    files['.env'] = 'TIMEOUT=30';
    await preload(environment, { hasSchema: true });
    environment['TIMEOUT'] = '30000';
    await publish('PORT: "81"');
    expect(await reported()).toMatchObject({
      state: 'applied',
      awaitsRestart: expect.arrayContaining(['PORT']),
    });
  });

  it('are validated with the variables that the application has loaded from another file', async () => {
    const environment: Environment = {};
    await preload(environment, { hasSchema: true });
    environment['PAYMENTS'] = 'on';
    await publish('PORT: "81"');
    expect((await reported()).error).toBe('"apiKey" is required');
  });

  it.each([
    ['namespaces=shop/typo', "nothing is released for shop/typo in 'dev'"],
    ['namespaces=shop/env&vars=PORT,MISSING', 'no value for MISSING'],
    ['namespaces=shop/env&varsFile=.env.dist', '.env.dist does not exist'],
    ['namespaces=shop/env&vars=NODE_TLS_REJECT_UNAUTHORIZED', 'must not set NODE_TLS'],
    ['namespaces=shop/env&prefix=NODE', 'control the runtime'],
  ])('fail the start for %s', async (query, message) => {
    const environment = {};
    await expect(preload(environment, { query })).rejects.toThrow(message);
    expect(environment).toEqual({});
  });
});

describe("an application's own client", () => {
  it('keeps a release that its class has rejected from the next start, until a build accepts it', async () => {
    const run = async (rejected: string) => {
      const { values, own, client } = await preload();
      const application = client();
      const validate = (value: Record<string, unknown>) =>
        value['PORT'] === rejected ? { violations: ['PORT: is taken'] } : { value };
      const ref = await application.config.ref(
        configClass<Record<string, unknown>>({ name: 'Server', namespace: 'env', validate }),
      );
      const stop = async () => {
        const { state, awaitsRestart } = await reported();
        await Promise.all([application.close(), own.close()]);
        return [values['PORT'], ref.value['PORT'], state, awaitsRestart?.includes('PORT')];
      };
      return stop;
    };
    const stopFirst = await run('81');
    await publish('PORT: "81"');
    const kept = ['80', '80', 'rejected', undefined];
    expect(await stopFirst()).toEqual(kept);
    expect(await (await run('81'))()).toEqual(kept);
    expect(await (await run('none'))()).toEqual(['80', '80', 'applied', true]);
    expect(await (await run('none'))()).toEqual(['81', '81', 'applied', undefined]);
  });

  describe('with a class that rejects its part of a joint release', () => {
    const Billing = configClass<Record<string, unknown>>({
      name: 'Billing',
      namespace: 'billing',
      validate: (value) => (value['price'] === 1_600 ? { violations: ['price: is too high'] } : { value }),
    });
    const releaseBoth = async (): Promise<void> => {
      center.publish({ env: { content: 'PORT: "81"' }, billing: { content: 'price: 1600' } });
      await center.clock.advance(1_000);
    };

    /** Resolves to the values of one run of the application. */
    async function run(meanwhile?: () => Promise<void>): Promise<unknown> {
      const { values, own, client } = await preload();
      const application = client();
      const ref = await application.config.ref(Billing).catch(() => undefined);
      await meanwhile?.();
      await Promise.all([application.close(), own.close()]);
      return ref === undefined ? 'no start' : [values['PORT'], ref.value['price']];
    }

    const good = ['80', 10];
    beforeEach(() => void center.publish({ billing: { content: 'price: 10' } }));

    it('keeps every part from the next starts', async () => {
      expect([await run(releaseBoth), await run(), await run()]).toEqual([good, good, good]);
    });

    it('caches the part that a short-lived process has read, once that has exited with 0', async () => {
      const runTask = async (isSuccessful: boolean): Promise<unknown> => {
        const { values, own, preloaded } = await preload();
        await own.close();
        for (const [id, state] of isSuccessful ? preloaded.reader!.finish() : [])
          await center.cache.save(
            id,
            typeof state === 'function' ? state((await center.cache.load(id))!) : state,
          );
        return values['PORT'];
      };
      const cached = async (): Promise<bigint> =>
        (await center.cache.load(['config', 'dev', 'shop']))!.revision;
      await run();
      const before = await cached();
      await releaseBoth();
      expect([await runTask(false), await cached()]).toEqual(['81', before]);
      expect(await runTask(true)).toBe('81');
      expect(await cached()).toBeGreaterThan(before);
    });

    it('fails the start that first meets the release, and no later one', async () => {
      await run();
      await releaseBoth();
      expect([await run(), await run(), await run()]).toEqual(['no start', good, good]);
    });
  });

  it('does not start with an override of a variable that only the preload sets', async () => {
    const { client } = await preload();
    center.overrides.set('local.json', '{ "version": 1, "entries": { "env": { "db": { "host": "x" } } } }');
    const Env = configClass({ name: 'Env', namespace: 'env', validate: (value) => ({ value }) });
    await expect(client('pod-1', 'local.json').config.ref(Env)).rejects.toThrow(
      'DB_HOST is set by the preload',
    );
  });

  it('does not keep a corrected base from the next start', async () => {
    const rejections = new Rejections(center.cache, ['rejected']);
    const origins = new Map([['POOL', { source: 'server', namespace: 'platform/common' } as const]]);
    const rejected = { release: '1', sha256: 'a', revision: 5n, origins };
    rejections.note('shop/env', rejected);
    await rejections.load();
    expect([rejected, { ...rejected, revision: 6n }].map((view) => rejections.has('shop/env', view))).toEqual(
      [true, false],
    );
  });

  it("with another ID announces the end of the preload's report, even if its response was pending", async () => {
    const write = vi.spyOn(RowPlacement.prototype, 'write');
    onTestFinished(() => write.mockRestore());
    write.mockImplementationOnce(async function (this: RowPlacement, row, lease, signal) {
      await this.write(row, lease, signal);
      await new Promise((_, reject) => signal.addEventListener('abort', reject));
    });
    const { client } = await preload();
    await report();
    const changes: unknown[] = [];
    center.world
      .client()
      .watch.events(key)
      .subscribe((batch) => {
        for (const change of batch.changes)
          changes.push(
            change.type === 'put'
              ? decodeInstance(new TextDecoder().decode(change.value)).stopping
              : 'deleted',
          );
      });
    client('own-name').config.document$('env').subscribe();
    await center.clock.advance(3_000);
    expect(changes).toEqual([true, 'deleted']);
  });

  it('takes over the report without a gap, and keeps the startup values', async () => {
    const { client } = await preload({}, { hasSchema: true });
    const before = await report();
    await publish('PORT: "81"\nOTHER: 2');
    const changes: string[] = [];
    center.world
      .client()
      .watch.events('/conclave/instances/', { prefix: true })
      .subscribe((batch) => changes.push(...batch.changes.map((change) => `${change.type} ${change.key}`)));
    const { config } = client();
    config.document$('env').subscribe();
    expect((await report()).startedAt).toBe(before.startedAt);
    expect(config.current('env')?.tree).toMatchObject({ PORT: '80', OTHER: 2 });
    expect((await reported()).awaitsRestart).toContain('PORT');
    await publish('PORT: none');
    expect((await reported()).error).toBe('"PORT" must be a number');
    expect(new Set(changes.filter((change) => !change.includes('_declared')))).toEqual(
      new Set([`put ${key}`]),
    );
    expect(center.store.liveLeases).toHaveLength(1);
  });
});
