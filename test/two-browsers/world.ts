import { CenterClient, type NamespaceName } from '@conclave/center-api';
import { type Browser } from 'playwright-core';
import { openBrowser } from '../e2e/center/browser.js';
import { Balancer } from '../members/balancer.js';
import { MemberCluster } from '../members/member-cluster.js';
import { type MemberProcess } from '../members/member-process.js';
import { ConsoleUser } from './console-user.js';

const password = 'two-browsers-password';
const author = { kind: 'program', name: 'test' } as const;

/** Bob can release only in production, so the same page offers each user different actions. */
const roles = {
  ann: ['config:admin:*/*/*'],
  bob: ['config:editor:dev/*/*', 'config:releaser:prod/*/*'],
} as const;

/** Three members behind a load balancer, and two users who are logged in with separate cookies. */
export class World {
  readonly users: ConsoleUser[] = [];
  private restarted: Promise<void> = Promise.resolve();

  private constructor(
    private readonly cluster: MemberCluster,
    private readonly balancer: Balancer,
    private readonly browser: Browser,
  ) {}

  /** @param program the members' executable. Default: this checkout's. */
  static async open(program?: string): Promise<World> {
    const cluster = await MemberCluster.create('conclave', 3, { flags: ['--bcrypt-cost=4'] });
    for (const member of cluster.members) member.program = program ?? member.program;
    const world = new World(
      cluster,
      await Balancer.to([cluster.members[0]!.clientPort]),
      await openBrowser(),
    );
    try {
      await world.start();
    } catch (error) {
      await world.close();
      throw error;
    }
    return world;
  }

  /** Reads what is really stored. */
  get root(): CenterClient {
    return new CenterClient({ url: this.serving.url, author, user: { name: 'root', password } });
  }

  /** Creates an app whose namespace has two releases, so that it can be rolled back. */
  async createNamespace(name: NamespaceName, contents: readonly string[]): Promise<void> {
    const { root } = this;
    const { env, app, namespace } = name;
    await root.createApp({ name: app });
    await root.createNamespace(app, { name: namespace, format: 'yaml' });
    for (const content of contents) {
      await root.saveDraft(name, { content, seen: '0' });
      await root.release({ env, documents: [{ app, namespace }] });
    }
  }

  /** Kills the member that serves the browsers. Another one takes over, and the killed one restarts. */
  async failOver(): Promise<void> {
    await this.restarted;
    const { members } = this.cluster;
    const killed = this.serving;
    const next = members[(members.indexOf(killed) + 1) % members.length]!;
    await next.waitForCenter();
    this.balancer.ports = [next.clientPort];
    await killed.stop('SIGKILL');
    this.restarted = killed.start();
  }

  async close(): Promise<void> {
    await this.browser.close();
    await this.balancer.close();
    await this.restarted.finally(() => this.cluster.remove());
  }

  private get serving(): MemberProcess {
    return this.cluster.members.find(({ clientPort }) => clientPort === this.balancer.ports[0])!;
  }

  private async start(): Promise<void> {
    await this.cluster.start();
    await this.serving.waitForCenter();
    const open = new CenterClient({ url: this.serving.url, author });
    await open.createAdministrator({ password });
    await open.enableAuthentication({ mayShutOut: 100 });
    const { root } = this;
    await root.createEnv({ name: 'dev' });
    await root.createEnv({ name: 'prod', isProduction: true });
    for (const [name, granted] of Object.entries(roles)) {
      await root.users.create({ name, password, roles: granted });
      this.users.push(
        await ConsoleUser.logIn(this.browser, `http://${this.balancer.address}`, name, password),
      );
    }
  }
}
