import { rmSync } from 'node:fs';
import { onTestFinished } from 'vitest';
import { openMemoryHome } from '../../apps/server/src/embed/memory-home.js';
import { createJsonLogger } from '../../apps/server/src/logging/server-logger.js';
import { MetricRegistry } from '../../apps/server/src/metrics/registry.js';
import { readOptions } from '../../apps/server/src/options/server-options.js';
import { optionsDisk } from '../../apps/server/src/start/options-disk.js';
import { type Server, startServer } from '../../apps/server/src/start/server.js';
import { type CenterSupervisor } from '../../apps/server/src/supervisor/center-supervisor.js';
import { createDataFolder } from '../members/data-folder.js';
import { freePorts } from '../members/free-ports.js';
import { MemberCenter } from './in-process-center.js';

export interface MemberOptions {
  readonly name?: string;
  /** Uses the data directory instead of memory. A member needs that to restart, or to join a running cluster. */
  readonly isOnDisk?: boolean;
}

/** The production server inside this process, on free ports of 127.0.0.1. */
export class InProcessMember {
  readonly dataDirectory = createDataFolder('conclave-member-');
  /** The log of all starts. */
  output = '';
  center: MemberCenter | undefined;
  private server: Server | undefined;

  private constructor(
    readonly name: string,
    readonly address: string,
    readonly peerUrl: string,
    private readonly isOnDisk: boolean,
  ) {}

  static async create({ name = 'test', isOnDisk = false }: MemberOptions = {}): Promise<InProcessMember> {
    const [clientPort, peerPort] = await freePorts(2);
    return new InProcessMember(name, `127.0.0.1:${clientPort}`, `http://127.0.0.1:${peerPort}`, isOnDisk);
  }

  get url(): string {
    return `http://${this.address}`;
  }

  /** Resolves when the member serves clients. It starts its config center on demand. */
  async start(...flags: readonly string[]): Promise<void> {
    const argv = [
      `--name=${this.name}`,
      `--data-dir=${this.dataDirectory}`,
      `--listen-client-urls=${this.url}`,
      `--advertise-client-urls=${this.url}`,
      `--listen-peer-urls=${this.peerUrl}`,
      `--initial-advertise-peer-urls=${this.peerUrl}`,
      '--bcrypt-cost=4',
      ...flags,
    ];
    const { options } = readOptions({ argv, env: {}, disk: optionsDisk });
    const sink = { write: (line: string) => void (this.output += line), flush: () => Promise.resolve() };
    const logger = createJsonLogger(options.logLevel === 'debug' ? 'debug' : 'info', sink, Date.now);
    const server = await startServer(options, {
      logger,
      registry: new MetricRegistry(),
      openHome: this.isOnDisk ? undefined : openMemoryHome,
    });
    this.server = server;
    const { center: supervisor } = server as { center?: CenterSupervisor };
    this.center = supervisor && new MemberCenter(supervisor);
    await Promise.race([server.ready, server.failed.then((cause) => Promise.reject(cause))]);
  }

  async stop(): Promise<void> {
    await this.server?.stop();
  }

  async remove(): Promise<void> {
    // A leader would wait in vain for a removed member to take over.
    const { engine = {} } = (this.server ?? {}) as { engine?: object };
    Object.assign(engine, { stepDown: () => Promise.resolve() });
    await this.stop();
    rmSync(this.dataDirectory, { recursive: true, force: true });
  }
}

/** Creates members on disk for the current test. Start each with `clusterFlag(members)`. */
export async function createMembers(...names: readonly string[]): Promise<InProcessMember[]> {
  const members = await Promise.all(names.map((name) => InProcessMember.create({ name, isOnDisk: true })));
  for (const member of members) onTestFinished(() => member.remove());
  return members;
}

export function clusterFlag(members: readonly InProcessMember[]): string {
  return `--initial-cluster=${members.map(({ name, peerUrl }) => `${name}=${peerUrl}`).join()}`;
}
