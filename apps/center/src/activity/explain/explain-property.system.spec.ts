import { type ExplainedValue, type NamespaceName } from '@conclave/center-api';
import {
  type CachedState,
  type CacheStore,
  type ConclaveClient,
  configClass,
  type ConfigPropertyOptions,
  type ConfigRef,
} from '@conclave/client';
import {
  type ConfigTree,
  type ConfigValue,
  type DocumentFormat,
  flatten,
  isTree,
  renderDocument,
  unflatten,
} from '@conclave/config-model';
import * as fc from 'fast-check';
import { expect, it, onTestFinished } from 'vitest';
import { ann, RolloutWorld } from '../../testing/rollout-world.js';
import { ExplainService } from './explain.service.js';

const env = 'prod';
const paths = ['port', 'mode', 'pool.min', 'pool.max', 'retry.max', 'retry.wait', 'unread'];
const properties = ['port', 'mode', 'pool', 'retry.max', 'retry.wait'];
const few = (all: string[]): fc.Arbitrary<string[]> => fc.subarray(all, { maxLength: 2 });

const documents = fc.record({
  isBase: fc.boolean(),
  keys: fc.subarray(paths, { minLength: 1 }),
  removed: few(paths),
  invalid: fc.constantFrom('', '', 'mode', 'retry.wait'),
  inherits: fc.constantFrom(true, true, false),
});
const files = fc.record({ set: few(paths), removed: few([...paths, 'pool']) });
const setups = fc.record({
  variables: few(properties),
  defaults: fc.subarray(properties),
  own: few(properties),
  restartOnly: few(properties),
  file: files,
  reportsValues: fc.boolean(),
});
const steps = fc.record({
  kind: fc.constantFrom('release', 'release', 'release', 'restart', 'restart', 'file', 'rollout', 'trial'),
  pod: fc.constantFrom('a', 'b'),
  document: documents,
  file: files,
});
const scenarios = fc.record({
  format: fc.constantFrom<DocumentFormat>('yaml', 'json', 'properties'),
  first: documents,
  setups: fc.record({ a: setups, b: setups }),
  steps: fc.array(steps, { minLength: 6, maxLength: 10 }),
});
type Drawn<A> = A extends fc.Arbitrary<infer T> ? T : never;

/** A real SDK instance with two config classes. Every value names its source, so the value checks the source too. */
class Pod {
  client: ConclaveClient | undefined;
  file: Drawn<typeof files>;
  private refs: ConfigRef<ConfigTree>[] = [];
  private readonly cached = new Map<string, CachedState>();
  private readonly cache: CacheStore = {
    load: (id) => Promise.resolve(this.cached.get(id.join())),
    save: (id, state) => Promise.resolve(void this.cached.set(id.join(), state)),
  };

  constructor(
    readonly name: string,
    readonly setup: Drawn<typeof setups>,
  ) {
    this.file = setup.file;
  }

  async restart(world: RolloutWorld, app: string): Promise<void> {
    await this.stop(world);
    const { variables, own, reportsValues } = this.setup;
    const client = world.conclave.client({
      config: {
        app,
        env,
        instanceId: this.name,
        report: true,
        build: '1',
        cache: this.cache,
        reportLocalValues: reportsValues,
        environment: Object.fromEntries(variables.map((path) => [`V_${path}`, `variable V_${path}`])),
        moduleValues: (path) =>
          own.includes(path) ? shaped(path, 'default moduleValues', ['min']) : undefined,
        overrideFile: 'local.json',
        files: { read: () => Promise.resolve(Buffer.from(this.fileText())) },
      },
    });
    this.client = client;
    const refs = [
      this.ref(client, 'Server', properties.slice(0, 3)),
      this.ref(client, 'Retry', properties.slice(3)),
    ];
    // Without a valid release or cache, the application does not start.
    this.refs = await world.whileTimePasses(Promise.all(refs)).catch(() => []);
    if (this.refs.length === 0) await this.stop(world);
  }

  async stop(world: RolloutWorld): Promise<void> {
    if (this.client !== undefined) await world.whileTimePasses(this.client.close());
    this.client = undefined;
  }

  /** What the application's classes hold. */
  values(): Record<string, ConfigValue> {
    const leaves = this.refs.flatMap(({ value }) => [...flatten(unflatten(new Map(Object.entries(value))))]);
    return Object.fromEntries(leaves.filter(([, value]) => !isTree(value)));
  }

  private fileText(): string {
    const { set, removed } = this.file;
    const kept = set.filter((path) => !removed.some((other) => path.startsWith(other)));
    const entries = [
      ...kept.map((path) => [path, 'file local.json'] as const),
      ...removed.map((path) => [path, null] as const),
    ];
    return JSON.stringify({ version: 1, entries: { main: Object.fromEntries<ConfigValue>(entries) } });
  }

  private ref(client: ConclaveClient, name: string, read: readonly string[]): Promise<ConfigRef<ConfigTree>> {
    const optionsOf = (path: string): ConfigPropertyOptions => ({
      env: `V_${path}`,
      restartOnly: this.setup.restartOnly.includes(path),
      ...(this.setup.defaults.includes(path) && { default: shaped(path, `default ${name}`, ['min', 'max']) }),
    });
    return client.config.ref(
      configClass<ConfigTree>({
        name,
        namespace: 'main',
        properties: Object.fromEntries(read.map((path) => [path, optionsOf(path)])),
        validate: (value) =>
          Object.values(value).includes('invalid') ? { violations: ['is invalid'] } : { value },
      }),
    );
  }
}

function shaped(path: string, text: string, members: readonly string[]): ConfigValue {
  return path === 'pool' ? Object.fromEntries(members.map((member) => [member, text])) : text;
}

/** One scenario, in an app of its own. */
class Run {
  private readonly pods: Readonly<Record<'a' | 'b', Pod>>;
  private readonly releases = { base: 0, main: 0 };
  private drafts = 0;

  constructor(
    private readonly world: RolloutWorld,
    private readonly app: string,
    private readonly scenario: Drawn<typeof scenarios>,
    private readonly seen: Set<string | undefined>,
  ) {
    this.pods = { a: new Pod('a', scenario.setups.a), b: new Pod('b', scenario.setups.b) };
  }

  async run(): Promise<void> {
    const { world, app, scenario } = this;
    const { catalogue } = world.any.center;
    await catalogue.createApp(ann, { name: app });
    for (const name of ['base', 'main'])
      await catalogue.createNamespace(ann, app, { name, format: scenario.format });
    await this.release({ ...scenario.first, keys: paths.slice(1), isBase: true, invalid: '' });
    await this.release({ ...scenario.first, isBase: false, invalid: '' });
    try {
      for (const pod of Object.values(this.pods)) await pod.restart(world, app);
      for (const step of scenario.steps) {
        await this.perform(step);
        await this.check();
      }
    } finally {
      for (const pod of Object.values(this.pods)) await pod.stop(world);
    }
  }

  private async perform({ kind, pod, document, file }: Drawn<typeof steps>): Promise<void> {
    const { world, app } = this;
    const { center, rollouts } = world.any;
    if (kind === 'release') return this.release(document);
    if (kind === 'restart' || this.pods[pod].client === undefined) return this.pods[pod].restart(world, app);
    if (kind === 'file') return void (this.pods[pod].file = file);
    await world.conclave.advance('2s');
    const request = await this.draft({ ...document, isBase: kind === 'rollout' && document.isBase });
    if (kind === 'trial') {
      const { id } = await world.whileTimePasses(
        center.trials.start(ann, { ...request, app, instance: pod }),
      );
      await this.check();
      return center.trials.takeBack(ann, env, id);
    }
    // The center rejects a rollout that no instance can test, such as one of restart-only keys.
    const started = await world
      .whileTimePasses(rollouts.start(ann, { ...request, plan: { steps: ['1'], manual: true } }))
      .catch(() => undefined);
    if (started === undefined) return;
    await this.check();
    if ((await rollouts.get(ann, started)).state !== 'aborted')
      await world.whileTimePasses(rollouts.abort(ann, started));
  }

  private async release(document: Drawn<typeof documents>): Promise<void> {
    await this.world.whileTimePasses(this.world.any.center.releases.release(ann, await this.draft(document)));
    this.releases[document.isBase ? 'base' : 'main'] += 1;
  }

  private async draft({ isBase, keys, removed, invalid, inherits }: Drawn<typeof documents>): Promise<{
    env: string;
    documents: NamespaceName[];
    preflight: { override: string };
  }> {
    const { drafts } = this.world.any.center;
    const { format } = this.scenario;
    const id = { env, app: this.app, namespace: isBase ? 'base' : 'main' } as const;
    const text = `${id.namespace} ${this.releases[id.namespace] + 1} draft ${++this.drafts}`;
    const values = new Map<string, ConfigValue>(
      format === 'properties' ? [] : removed.map((path) => [path, null]),
    );
    for (const path of [...keys, 'unread']) values.set(path, text);
    if (invalid !== '') values.set(invalid, 'invalid');
    const { draft } = await drafts.read(ann, id);
    if (draft !== null) await drafts.discard(ann, id, draft.revision);
    const content = renderDocument(format, values, unflatten(values));
    await drafts.save(ann, id, {
      content,
      seen: '0',
      extends: inherits && !isBase ? [`${this.app}/base`] : [],
    });
    return { env, documents: [id], preflight: { override: 'tests rejections' } };
  }

  private async check(): Promise<void> {
    await this.world.conclave.advance('7s');
    const service = this.world.any.center.app.get(ExplainService);
    const id = { env, app: this.app };
    const path = paths[this.drafts % paths.length]!;
    const variants = (await service.key(ann, id, path)).namespaces.find(
      ({ namespace }) => namespace === 'main',
    )?.variants;
    for (const pod of Object.values(this.pods).filter(({ client }) => client !== undefined)) {
      const { values } = (await service.instance(ann, { ...id, instance: pod.name })).namespaces[0]!;
      // In properties, `pool.max` stays in the document next to a string at `pool`, but no class reads it then.
      const isPoolUnread = this.scenario.format === 'properties' && 'pool' in pod.values();
      compare(
        values.filter((each) => !isPoolUnread || !each.path.startsWith('pool.')),
        pod,
      );
      const { value, source } = values.find((each) => each.path === path) ?? {};
      const variant = variants?.find(({ instances }) => instances.includes(pod.name));
      if (variant?.withheld !== 'not-retained')
        expect([variant?.value, variant?.source]).toEqual([value, source]);
      for (const each of values) this.seen.add(each.source?.kind).add(each.cause);
    }
  }
}

function compare(explained: readonly ExplainedValue[], pod: Pod): void {
  const held = pod.values();
  const isUnknown = explained.some(({ withheld }) => withheld === 'not-retained');
  if (!isUnknown)
    expect(explained.map(({ path }) => path)).toEqual(expect.arrayContaining(Object.keys(held)));
  for (const { path, value, withheld, source } of explained.filter((each) => each.path !== 'unread')) {
    const label = `${pod.name}: ${path} from ${JSON.stringify(source)}`;
    // An instance that rejects the current release keeps a trial or rollout whose content the center has deleted.
    if (withheld === 'not-retained') expect(['trial', 'rollout', 'cache'], label).toContain(source?.kind);
    else if (source === undefined || isTree(value ?? null)) expect(held[path], label).toBeUndefined();
    else if (source.release !== undefined) {
      expect(value, label).toBe(held[path]);
      expect(value, label).toContain(`${source.release.namespace} ${source.release.release} `);
    } else if (paths.includes(path) || path in held) {
      const isShown = pod.setup.reportsValues || ['Server', 'Retry'].includes(source.name!);
      expect(`${source.kind} ${source.name}`, label).toBe(held[path]);
      expect(value, label).toBe(isShown ? held[path] : undefined);
    }
  }
}

const seeds = process.env['CONCLAVE_FULL'] === '1' ? [1, 2, 3, 4, 5, 6, 7, 8] : [1];

it.each(seeds)(
  'explains the values that real SDK instances hold, with their sources (seed %i)',
  async (seed) => {
    const world = await RolloutWorld.open(0);
    onTestFinished(() => world.close());
    const seen = new Set<string | undefined>();
    let apps = 0;
    await fc.assert(
      fc.property(scenarios, (scenario) => new Run(world, `app-${++apps}`, scenario, seen).run()),
      { seed, numRuns: 12, endOnFailure: true },
    );
    const sources = ['release', 'base', 'rollout', 'trial', 'cache', 'variable', 'file', 'default'];
    // The first seed reaches every source and cause, so the property cannot pass by testing nothing.
    if (seed === 1)
      expect([...seen]).toEqual(
        expect.arrayContaining([...sources, 'overridden', 'restart-needed', 'rejected']),
      );
  },
  120_000,
);
