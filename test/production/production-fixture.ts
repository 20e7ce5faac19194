import { CenterClient, type CenterClientOptions } from '@conclave/center-api';
import { type ClientOptions, type ConclaveClient, type ConfigRef, createClient } from '@conclave/client';
import { type CommandResult, runCommand } from '../e2e/server/command.js';
import { TestProvider } from '../identity/test-provider.js';
import { environments, MainConfig, releaseExampleConfig } from './example-config.js';
import { httpsFetch } from './https-fetch.js';
import { type ClusterOptions, ProductionCluster } from './production-cluster.js';
import { password, Team } from './team.js';
import { until } from './until.js';

export interface FixtureOptions extends ClusterOptions {
  /** How many members, from the first on, start their config center at once instead of on demand. Default: all. */
  readonly centers?: number;
  /** Called before each step of the start. If it throws, the start is canceled. */
  readonly onProgress?: (step: string) => void;
}

/** What the instances of one app in one environment are deployed with. */
export interface Deployment {
  readonly app: string;
  readonly env: string;
  /** The value of `CONCLAVE_TOKEN`. */
  readonly token: string;
  /** The value of `CONCLAVE_SECRET_KEY`. */
  readonly appKey: string;
}

export interface ExampleInstance {
  readonly id: string;
  readonly deployment: Deployment;
  readonly config: ConfigRef<MainConfig>;
}

/** The options of an SDK client that do not come from its deployment. */
export type InstanceOptions = Omit<Partial<ClientOptions>, 'config'> & {
  readonly config?: Partial<NonNullable<ClientOptions['config']>>;
};

/** A secured cluster with two teams, their released config and their instances. See README.md. */
export class ProductionFixture {
  /** Trusts the cluster's CA. All admin clients share its connections. */
  readonly fetch: typeof fetch;
  readonly root: CenterClient;
  readonly shop: Team;
  readonly pay: Team;
  readonly instances: ExampleInstance[] = [];
  private readonly clients: ConclaveClient[] = [];
  private provider: TestProvider | undefined;

  private constructor(readonly cluster: ProductionCluster) {
    this.fetch = httpsFetch({ ca: Buffer.from(cluster.credentials.ca) });
    this.root = this.center('root');
    this.shop = new Team('shop', (user) => this.center(user));
    this.pay = new Team('pay', (user) => this.center(user));
  }

  /** A failed start leaves no process or file behind. */
  static async start({
    onProgress = () => undefined,
    ...options
  }: FixtureOptions = {}): Promise<ProductionFixture> {
    const fixture = new ProductionFixture(await ProductionCluster.create(options));
    try {
      onProgress('Starting the members with TLS');
      await fixture.cluster.start(options.centers);
      onProgress('Creating root and the environments');
      await fixture.secure();
      onProgress('Creating the teams');
      for (const team of [fixture.shop, fixture.pay]) await team.create();
      onProgress('Releasing config');
      await releaseExampleConfig(fixture.shop, fixture.pay);
      onProgress('Starting instances');
      for (const { app } of [fixture.shop, fixture.pay]) await fixture.startInstances(app);
      return fixture;
    } catch (error) {
      await fixture.end();
      throw error;
    }
  }

  /** The client URL of the first member. */
  get url(): string {
    return this.cluster.urls[0]!;
  }

  /** An admin client that authenticates as this user. */
  center(user: string, url = this.url): CenterClient {
    return this.connectCenter({ url, user: { name: user, password } });
  }

  /** An admin client, by default without credentials. */
  connectCenter(options: Partial<CenterClientOptions> = {}): CenterClient {
    const author = { kind: 'program', name: 'fixture' } as const;
    return new CenterClient({ url: this.url, author, fetch: this.fetch, ...options });
  }

  /** Creates another app with its users. They see nothing of other teams except public namespaces. */
  async addTeam(app: string): Promise<Team> {
    const team = new Team(app, (user) => this.center(user));
    await team.create();
    return team;
  }

  /** Starts an OpenID Connect provider for all members. To use it, pass its `settings` to `root.signIn.configureProvider`. */
  async startProvider(): Promise<TestProvider> {
    return (this.provider ??= await TestProvider.start(this.cluster.urls));
  }

  /** Creates an app token, and gets the app key. */
  async deploy(env: string, app: string): Promise<Deployment> {
    const { token } = await this.root.createAppToken({ app, env, rights: [] });
    const { value: appKey } = await this.root.secrets.revealAppKey({ env, app });
    return { app, env, token, appKey };
  }

  /** An SDK client of an app. `end` closes it. */
  instance({ app, env, token, appKey }: Deployment, options: InstanceOptions = {}): ConclaveClient {
    const colon = token.indexOf(':');
    return this.client({
      auth: { username: token.slice(0, colon), password: token.slice(colon + 1) },
      scope: 'app',
      ...options,
      config: { app, env, appKey, cache: false, environment: {}, ...options.config },
    });
  }

  /** An SDK client of all members, by default as root. `end` closes it. */
  client(options: Partial<ClientOptions> = {}): ConclaveClient {
    const { urls: endpoints, credentials } = this.cluster;
    const auth = { username: 'root', password };
    const tls = { ca: credentials.ca };
    const client = createClient({ endpoints, tls, auth, requestTimeout: '30s', ...options });
    this.clients.push(client);
    return client;
  }

  /** The variables with which the CLI runs as this user. */
  userVariables(user: string): Record<string, string> {
    return {
      CONCLAVE_CENTER_URL: this.url,
      ...this.connectionVariables,
      CONCLAVE_USER: user,
      CONCLAVE_PASSWORD: password,
    };
  }

  /** The variables of another instance. */
  instanceVariables({ env, token, appKey }: Deployment): Record<string, string> {
    return {
      ...this.connectionVariables,
      CONCLAVE_ENV: env,
      CONCLAVE_TOKEN: token,
      CONCLAVE_SECRET_KEY: appKey,
    };
  }

  /** Runs `conclave …` as this user. */
  cli(user: string, ...words: readonly string[]): Promise<CommandResult> {
    const environment = this.userVariables(user);
    return runCommand(process.execPath, [this.cluster.program, ...words], { environment });
  }

  async end(): Promise<void> {
    this.provider?.close();
    // Members that have stopped must not delay the clients, and no client failure may leave a member running.
    await Promise.allSettled(this.clients.map((client) => client.close({ drain: '1s' })));
    await this.cluster.remove();
  }

  private get connectionVariables(): Record<string, string> {
    const { urls, credentials } = this.cluster;
    return { CONCLAVE_ENDPOINTS: urls.join(','), CONCLAVE_CACERT: credentials.caFile };
  }

  /** `prod` is protected from the start, so each of its releases has an approval. */
  private async secure(): Promise<void> {
    const link = await this.cluster.firstAdministratorSecret();
    await this.connectCenter().createAdministrator({ password, link });
    for (const name of environments) await this.root.createEnv({ name, isProduction: name === 'prod' });
    await this.root.approvals.setProtected('prod', true);
  }

  /**
   * Starts one instance in `dev` and two in `prod`, and waits until the config center lists them. They count no
   * requests, because the servers of this process, such as the provider, are not theirs. A verdict would take the end
   * of a sign-in for lost traffic.
   */
  private async startInstances(app: string): Promise<void> {
    for (const env of environments) {
      const deployment = await this.deploy(env, app);
      const zones = env === 'prod' ? ['a', 'b'] : ['a'];
      for (const [at, zone] of zones.entries()) {
        const id = `${app}-${env}-${at + 1}`;
        const start = { timeout: '60s' } as const;
        const config = { instanceId: id, labels: { zone }, start, countRequests: false };
        const client = this.instance(deployment, { config, onWarning: () => undefined });
        this.instances.push({ id, deployment, config: await client.config.ref(MainConfig) });
      }
      const isListed = async (): Promise<boolean> =>
        (await this.root.progress({ env, app, namespace: 'main' })).applied === zones.length;
      await until(`the instances of ${app} in ${env}`, isListed);
    }
  }
}
