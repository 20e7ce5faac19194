import { CenterClient } from '@conclave/center-api';
import { join } from 'node:path';
import { vi } from 'vitest';
import { RedisServers } from '../benchmark/latency/redis-servers.js';
import { preload } from '../e2e/packages/adoption-fixture.js';
import { Command } from '../e2e/packages/command.js';
import { PackedPackages } from '../e2e/packages/packed-packages.js';
import { freePorts, MemberProcess, repositoryRoot } from '../members/member-process.js';
import { StoreFixture } from '../members/store-fixture.js';
import { choices, type Shape } from './choices.js';
import { Collector } from './collector.js';
import { folderOf, install } from './installation.js';
import { busyLock, type JournalEntry, releasedMode, type Setup } from './protocol.js';

const hangMs = 60_000;
const countedMain = 'application/counted/main.js';

export interface Run {
  readonly journal: readonly JournalEntry[];
  /** The exit code, the signal, or `still running`. */
  readonly exit: number | string;
  readonly output: string;
  /** What the application has sent to Sentry or OpenTelemetry. */
  readonly exported: string;
}

/** The installations, the member, the Redis server and the collector that all applications share. */
export class GuestFixture extends StoreFixture {
  private readonly packed = PackedPackages.create();
  private readonly redis = new RedisServers();
  private readonly collector = new Collector();
  private runs = 0;

  private constructor(private readonly member: MemberProcess) {
    super();
  }

  static async start(): Promise<GuestFixture> {
    const fixture = new GuestFixture(await MemberProcess.create('conclave'));
    return fixture.started(fixture.prepare());
  }

  runWithoutConclave(shape: Shape): Promise<Run> {
    return this.run(shape, ['--conditions=without-conclave'], { MODE: releasedMode });
  }

  runWithConclave(shape: Shape): Promise<Run> {
    if (!shape.preload) return this.run(shape, [], { MODE: releasedMode });
    return this.run(shape, preload, {
      CONCLAVE_URL: `conclave://${this.member.address}?env=dev&app=shop`,
      CONCLAVE_START_TIMEOUT: '60s',
    });
  }

  /** Runs the application in `counted/`, without Conclave and with it. */
  runCountedWork(shape: Shape, server: string): Promise<[Run, Run]> {
    const run = (...flags: string[]): Promise<Run> =>
      this.run(shape, flags, { MODE: releasedMode, SERVER: server }, countedMain);
    return Promise.all([run('--conditions=without-conclave'), run()]);
  }

  /** Runs it with Conclave, after these members of Nest and BullMQ have been renamed. */
  runRenamed(shape: Shape, members: readonly string[]): Promise<Run> {
    const flags = ['--require', join(repositoryRoot, 'test/guest/private-parts/rename.cjs')];
    const variables = { MODE: releasedMode, SERVER: 'Apollo', RENAMED: members.join('|') };
    return this.run(shape, flags, variables, countedMain);
  }

  protected async remove(): Promise<void> {
    await Promise.all([this.member.remove(), this.redis.remove(), this.collector.close()]);
    this.packed.remove();
  }

  private async prepare(): Promise<void> {
    for (const nest of choices.nest) install(this.packed, nest);
    await this.redis.start(false, 1);
    await this.collector.listen();
    await this.member.startWithCenter();
    await this.releaseConfiguration();
    const client = this.connect({ endpoints: [this.member.address] });
    await client.locks.mutex(busyLock, { raw: true, ttl: '10m' }).acquire();
  }

  private async releaseConfiguration(): Promise<void> {
    const center = new CenterClient({ url: this.member.url, author: { kind: 'program', name: 'test' } });
    const documents = ['env', 'orders', 'reports'].map((namespace) => ({ app: 'shop', namespace }));
    await center.createEnv({ name: 'dev' });
    await center.createApp({ name: 'shop' });
    for (const document of documents) {
      await center.createNamespace('shop', { name: document.namespace, format: 'yaml' });
      await center.editDraft({ env: 'dev', ...document }, { set: { MODE: releasedMode } });
    }
    await center.release({ env: 'dev', documents });
  }

  private async run(
    shape: Shape,
    flags: readonly string[],
    variables: NodeJS.ProcessEnv,
    main = 'application/main.js',
  ): Promise<Run> {
    const id = `run-${(this.runs += 1)}`;
    const [httpPort, messagePort] = await freePorts(2);
    const redisPort = Number(this.redis.firstAddress.split(':')[1]);
    const setup: Setup = {
      shape,
      id,
      endpoint: this.member.address,
      redisPort,
      httpPort,
      messagePort,
      collectorPort: this.collector.port,
    };
    const folder = folderOf(this.packed, shape);
    const monitoring = shape.monitoring
      ? ['--import', `./application/monitoring/${shape.monitoring}.js`]
      : [];
    const words = [process.execPath, ...flags, ...monitoring, main, JSON.stringify(setup)];
    const home = this.packed.emptyFolder(id);
    const command = new Command(words, folder, { HOME: home, TMPDIR: home, NO_COLOR: '1', ...variables });
    const exit = await vi
      .waitUntil(() => command.hasEnded, { timeout: hangMs })
      .then(() => command.ended)
      .catch(() => 'still running');
    const lines = command.stdout.match(/^\{"type".*/gm) ?? [];
    return {
      journal: lines.map((line) => JSON.parse(line) as JournalEntry),
      exit,
      output: command.output,
      exported: this.collector.receivedFrom(id),
    };
  }
}
