import { type Env } from '../catalogue.js';
import {
  type CatalogueObject,
  formatRef,
  type NamespaceRef,
  objectsAround,
  tombstoneKey,
} from '@conclave/config-model';
import { type CreateNamespace, type NamespaceSummary } from '../catalogue.js';
import { type CenterClient } from '../center-client.js';
import { CenterError } from '../failure.js';
import { type DeletedObject } from '../lifecycle.js';
import { type NamespaceName } from '../namespace.js';
import { type PrivateLink } from '../sharing.js';
import { type ArchivedDocument } from './archived-document.js';

/**
 * The names that exist in a config center. They are read once, so an import of thousands of documents only
 * sends requests for missing names.
 */
export class ExistingNames {
  /** The namespaces as `app/namespace`, by environment. */
  private readonly namespaces = new Map<string, Promise<Set<string>>>();
  private readonly summaries = new Map<string, Promise<ReadonlyMap<string, NamespaceSummary>>>();
  private readonly links = new Map<string, readonly PrivateLink[]>();
  private deleted: Promise<readonly DeletedObject[]> | undefined;

  private constructor(
    private readonly center: CenterClient,
    private readonly envs: Set<string>,
    private readonly apps: Set<string>,
  ) {}

  static async read(center: CenterClient): Promise<ExistingNames> {
    const [envs, apps] = await Promise.all([center.envs(), center.apps()]);
    return new ExistingNames(center, namesOf(envs), namesOf(apps));
  }

  async has({ env, app, namespace }: NamespaceName): Promise<boolean> {
    return this.envs.has(env) && (await this.namespacesOf(env)).has(formatRef({ app, namespace }));
  }

  hasEnv(name: string): boolean {
    return this.envs.has(name);
  }

  /** A declared namespace exists in every environment, including one that has not been created yet. */
  async find(env: string, ref: NamespaceRef): Promise<NamespaceSummary | undefined> {
    return (await this.summariesOf(env)).get(formatRef(ref));
  }

  /** The deleted environment, app or namespace that reserves this name, if the user can view it. */
  async deletedAround(name: NamespaceName): Promise<CatalogueObject | undefined> {
    this.deleted ??= this.center.lifecycle.deleted();
    const keys = new Set((await this.deleted).map(({ object }) => tombstoneKey(object)));
    return objectsAround(name).find((object) => keys.has(tombstoneKey(object)));
  }

  /** True when the owner of a private namespace lets the app extend it. */
  async isApproved({ env, app }: NamespaceName, base: NamespaceRef): Promise<boolean> {
    const links = this.links.get(env) ?? (await this.center.privateLinks(env));
    this.links.set(env, links);
    return links.some(
      (link) => link.app === app && link.decision === 'approved' && formatRef(link.base) === formatRef(base),
    );
  }

  /** Finds an environment regardless of case, because other config centers write `DEV` instead of `dev`. */
  envNamed(name: string): string {
    return !this.envs.has(name) && this.envs.has(name.toLowerCase()) ? name.toLowerCase() : name;
  }

  /** Creates the environment, the app and the namespace if they do not exist. */
  async make(
    { env, app, namespace }: NamespaceName,
    about: Omit<CreateNamespace, 'name'>,
    exported: ArchivedDocument['exported'] = {},
    onEnvCreated?: (env: Env) => void,
  ): Promise<void> {
    await this.makeApp({ env, app }, { ...exported, isImported: about.isImported }, onEnvCreated);
    await made(await this.namespacesOf(env), formatRef({ app, namespace }), () =>
      this.center.createNamespace(app, { name: namespace, ...about }),
    );
  }

  /** Creates the environment and the app if they do not exist. */
  async makeApp(
    { env, app }: Pick<NamespaceName, 'env' | 'app'>,
    {
      isImported = false,
      isProduction: isMarked,
      appDescription,
    }: ArchivedDocument['exported'] & Pick<CreateNamespace, 'isImported'>,
    onEnvCreated?: (env: Env) => void,
  ): Promise<void> {
    const described = appDescription === undefined ? {} : { description: appDescription };
    // Without the mark in the archive, the name decides.
    const isProduction = isMarked === true || undefined;
    await made(this.envs, env, () =>
      this.center.createEnv({ name: env, isImported, isProduction }).then(onEnvCreated),
    );
    await made(this.apps, app, () => this.center.createApp({ name: app, isImported, ...described }));
  }

  private namespacesOf(env: string): Promise<Set<string>> {
    const known = this.namespaces.get(env) ?? this.summariesOf(env).then((all) => new Set(all.keys()));
    this.namespaces.set(env, known);
    return known;
  }

  private summariesOf(env: string): Promise<ReadonlyMap<string, NamespaceSummary>> {
    const known =
      this.summaries.get(env) ??
      this.center.namespaces(env).then((all) => new Map(all.map((summary) => [formatRef(summary), summary])));
    this.summaries.set(env, known);
    return known;
  }
}

function namesOf(named: readonly { readonly name: string }[]): Set<string> {
  return new Set(named.map(({ name }) => name));
}

async function made(known: Set<string>, name: string, make: () => Promise<unknown>): Promise<void> {
  if (known.has(name)) return;
  await make().catch((error: unknown) => {
    // Another user may have created the name in the meantime.
    if (!(error instanceof CenterError) || error.code !== 'already-exists' || error.reason === 'deleted')
      throw error;
  });
  known.add(name);
}
