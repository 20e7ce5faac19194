import { type ConclaveClient, configClass } from '@conclave/client';
import { instanceKey, parseRef } from '@conclave/config-model';
import { root, Teams } from '../../apps/center/src/testing/teams.js';
import { userWith } from '../../apps/center/src/testing/test-center.js';
import { example, ns, requestOf } from './example.js';
import { examples } from './examples.js';
import { Team } from './team.js';
import { type World } from './world.js';

/** A value of beta's private namespace. */
export const privateValue = 'beta-private-value';

const alpha = new Team('alpha');
const own = `${alpha.app}/${alpha.namespace}`;
const base = `${alpha.app}/${alpha.base}`;
const hidden = 'beta-app/beta-main';

/** An instance of alpha's app that also reads beta's private namespace. Both of its namespaces extend one base. */
export class SharedBase {
  private constructor(
    private readonly world: World,
    private readonly config: ConclaveClient['config'],
  ) {}

  /** @param ownBases further bases of alpha's namespace, which are public only while the link is created. */
  static async open(world: World, ownBases: readonly string[] = []): Promise<SharedBase> {
    const { catalogue } = world.center;
    const teams = new Teams(world.center);
    for (const name of ['alpha-app', 'beta-app']) await catalogue.createApp(root, { name });
    for (const { app, namespace } of [own, base, hidden].map(parseRef))
      await catalogue.createNamespace(root, app, { name: namespace, isPublic: true });
    await teams.publish(base, 'mode: good\n');
    await teams.publish(hidden, `limit: ${privateValue}\n`, { extends: [base] });
    await teams.publish(own, 'title: alpha-value\n', { extends: [base, ...ownBases] });
    await teams.setPublic(hidden, false);
    const { env, app, instance: instanceId } = alpha;
    const { config } = world.client({ config: { app, env, instanceId, report: true, environment: {} } });
    for (const name of [own, hidden]) config.document$(name).subscribe();
    await world.fake.advance('2s');
    return new SharedBase(world, config);
  }

  /** Registers a config class that rejects the mode `bad`, with a message that quotes the value of `key`. */
  async addClass(namespace: string, key: string): Promise<void> {
    await this.config.ref(
      configClass({
        name: 'Checked',
        namespace,
        validate: (value) =>
          value['mode'] === 'bad' ? { violations: [`conflicts with ${String(value[key])}`] } : { value },
      }),
    );
  }

  /** Registers a validator that rejects the mode `bad` in alpha's namespace, and quotes beta's value. */
  addValidator(): void {
    this.config.addValidator((documents) => {
      const [mine, theirs] = [alpha.namespace, hidden].map((name) => documents.get(name)?.tree);
      return mine?.['mode'] === 'bad' ? [`conflicts with ${String(theirs?.['limit'])}`] : [];
    });
  }

  /** Releases the mode `bad` in these namespaces together, and keeps it current although the instance rejects it. */
  async releaseBadMode(...names: readonly string[]): Promise<void> {
    const { center, fake } = this.world;
    const { env } = alpha;
    const documents = names.map(parseRef);
    for (const ref of documents) await center.drafts.edit(root, { env, ...ref }, { set: { mode: 'bad' } });
    const request = {
      env,
      documents,
      preflight: { override: 'tests the reports' },
      skipRollback: 'tests the reports',
    };
    await Promise.all([center.releases.release(root, request), fake.advance('5s')]);
    await fake.advance('5s');
  }

  /** What a user is shown for a dry run that releases the mode `bad` in alpha's namespace. */
  async preflightShownTo(user: string): Promise<string> {
    const { center, fake } = this.world;
    const [{ env }, ref] = [alpha, parseRef(own)];
    await center.drafts.edit(root, { env, ...ref }, { set: { mode: 'bad' } });
    const caller = user === 'root' ? root : userWith(user, `config:admin:${env}/${alpha.app}/*`);
    const dryRun = center.releases.release(caller, { env, documents: [ref], dryRun: true });
    const [outcome] = await Promise.all([dryRun, fake.advance('5s')]);
    return JSON.stringify(outcome);
  }

  /** Replaces the report with that of SDK 0.6.0, which does not list the quoted namespaces. */
  async omitQuotedNamespaces(): Promise<void> {
    const { store, fake } = this.world;
    const key = instanceKey(alpha);
    const { text, lease } = (await store.kv.get(key))!;
    const row: unknown = JSON.parse(text, (field, value: unknown) =>
      field === 'quoted' ? undefined : value,
    );
    await store.kv.put(key, JSON.stringify(row), { lease });
    await fake.advance('1s');
  }

  /** The routes whose response to a user contains this text. It sends every read about alpha's two namespaces. */
  async routesShowing(user: string, text: string): Promise<readonly string[]> {
    const login = await this.world.login(user);
    const reads = examples.filter(({ route, access }) => route.startsWith('GET') && access === undefined);
    const aboutBoth = [alpha.namespace, alpha.base].flatMap((namespace) =>
      ['progress', 'verdict'].map((part) => example(`GET ${ns}/${part}`, () => ({ params: { namespace } }))),
    );
    const routes = new Set<string>();
    for (const read of [...reads, ...aboutBoth]) {
      const { body } = await this.world.send(login, requestOf(read, alpha, new Team('beta')));
      if (JSON.stringify(body ?? '').includes(text)) routes.add(read.route);
    }
    return [...routes];
  }
}

interface Rejection {
  readonly ownBases?: readonly string[];
  readonly cause: (stage: SharedBase) => Promise<void>;
}

/** The ways in which beta's value gets into the reason why alpha's namespace is rejected. */
export const privateRejections: Readonly<Record<string, Rejection>> = {
  'a class of another namespace rejects their shared base': {
    cause: async (stage) => {
      await stage.addClass(hidden, 'limit');
      await stage.releaseBadMode(base);
    },
  },
  'a class of another namespace rejects their joint release': {
    cause: async (stage) => {
      await stage.addClass(hidden, 'limit');
      await stage.releaseBadMode(own, hidden);
    },
  },
  'a class quotes a value from a private base': {
    ownBases: [hidden],
    cause: async (stage) => {
      await stage.addClass(own, 'limit');
      await stage.releaseBadMode(own);
    },
  },
  'a validator compares the namespaces': {
    cause: async (stage) => {
      stage.addValidator();
      await stage.releaseBadMode(own);
    },
  },
};

/** The ways in which beta's value gets into a violation that preflight finds in alpha's draft. */
export const privateViolations: Readonly<Record<string, Rejection>> = {
  'a class quotes a private base': { ownBases: [hidden], cause: (stage) => stage.addClass(own, 'limit') },
  'a validator compares the namespaces': { cause: (stage) => Promise.resolve(stage.addValidator()) },
};

/** A rejection whose reason quotes only alpha's value. */
export async function rejectOwnValue(stage: SharedBase): Promise<void> {
  await stage.addClass(own, 'title');
  await stage.releaseBadMode(own);
}
