import { spawn, spawnSync, type ChildProcess } from 'node:child_process';
import { existsSync, rmSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { until } from '../production/until.js';
import { createDataFolder } from './data-folder.js';
import { freePorts } from './free-ports.js';
import { NginxProcess } from './nginx-process.js';

export { freePorts } from './free-ports.js';

export type MemberKind = 'conclave' | 'etcd';

/** The folder that contains package.json. It is found from the sources and from the built tests. */
function findRoot(from: string): string {
  return existsSync(join(from, 'package-lock.json')) ? from : findRoot(dirname(from));
}

export const repositoryRoot = findRoot(dirname(fileURLToPath(import.meta.url)));

/**
 * The program that tests start. scripts/test.mjs packs once (CONCLAVE_PACKAGES) and starts the packed
 * one, because users install that, and it starts in half the time. The quick tier and single specs use the
 * built sources.
 */
export const conclaveProgram =
  process.env['CONCLAVE_PACKAGES'] === undefined
    ? join(repositoryRoot, 'bin/conclave')
    : join(process.env['CONCLAVE_PACKAGES'], 'server/bin/conclave');

/** The executable that etcd members run. The benchmark's `--etcd` replaces it. */
export const etcdProgram = { path: 'etcd' };

/** True when a program is installed. Tests against a missing one are skipped. */
export function hasProgram(name: string): boolean {
  return spawnSync('which', [name], { stdio: 'ignore' }).status === 0;
}

/** The place of a member in a cluster of several. */
export interface ClusterPlace {
  readonly name: string;
  /** The value of `--initial-cluster`, which includes this member. */
  readonly initialCluster: string;
  readonly state: 'new' | 'existing';
  readonly clientPort: number;
  readonly peerPort: number;
  /**
   * The port at which the others reach this member; default: `peerPort`. It differs when a proxy is in front
   * of it.
   */
  readonly advertisedPeerPort?: number;
  /** The address that stands for the machine of the member; default 127.0.0.1. */
  readonly host?: string;
}

export interface MemberProcessOptions {
  /** The place in a cluster; by default the member is alone. */
  readonly place?: ClusterPlace;
  /** `https` needs further flags with certificates. */
  readonly peerScheme?: 'http' | 'https';
  /** `https` needs further flags with certificates. */
  readonly clientScheme?: 'http' | 'https';
  /** Replaces all flags. The member runs in the file's folder, and the file must agree with `place`. */
  readonly configFile?: string;
  /** Further flags. */
  readonly flags?: readonly string[];
  readonly environment?: NodeJS.ProcessEnv;
  /** The data folder, which is kept. Default: a temporary one that `remove` deletes. */
  readonly directory?: string;
  /** Options of Node for our own member, for example `--cpu-prof`. */
  readonly nodeArguments?: readonly string[];
  /** A program that runs the member, for example strace with its arguments. */
  readonly wrapper?: readonly string[];
}

/** With `CONCLAVE_THROUGH=nginx` all tests reach the members through a real proxy: see scripts/test.mjs. */
export const isProxied = process.env['CONCLAVE_THROUGH'] === 'nginx';

/** scripts/test.mjs gives the members of a run, and their config centers, one cache for their compiled code. */
const compileCache = { NODE_COMPILE_CACHE: process.env['MEMBER_COMPILE_CACHE'] };

/** Enough characters for the last lines of a log and a stack trace. */
const reportedLogLength = 4_000;

/** A member in its own process, on free ports of 127.0.0.1. */
export class MemberProcess {
  private child: ChildProcess | undefined;
  private proxy: NginxProcess | undefined;
  private text = '';
  /** The processes that a caller has stopped, or whose end it awaits. */
  private readonly expectedToEnd = new WeakSet<ChildProcess>();
  /** The program of our own members. Another release can take over between two starts. */
  program = conclaveProgram;
  /** Variables for this member only, from its next start. */
  environment: NodeJS.ProcessEnv = {};
  /** Receives all output, also after a restart. */
  onOutput: ((chunk: Buffer) => void) | undefined;

  private constructor(
    readonly kind: MemberKind,
    readonly clientPort: number,
    readonly peerPort: number,
    readonly directory: string,
    private readonly options: MemberProcessOptions,
    /**
     * The port on which the member itself listens. It differs from `clientPort` when a proxy is in front of
     * it.
     */
    private readonly ownPort: number,
  ) {}

  /** Chooses ports and a data folder. `start` starts the member. */
  static async create(kind: MemberKind, options: MemberProcessOptions = {}): Promise<MemberProcess> {
    const { place } = options;
    const [clientPort, peerPort] =
      place === undefined ? await freePorts(2) : [place.clientPort, place.peerPort];
    const directory = options.directory ?? createDataFolder(`${kind}-member-`);
    const isPlain = options.clientScheme !== 'https' && place?.host === undefined;
    const [ownPort] = isProxied && isPlain ? await freePorts(1) : [clientPort];
    return new MemberProcess(kind, clientPort, peerPort, directory, options, ownPort);
  }

  get host(): string {
    return this.options.place?.host ?? '127.0.0.1';
  }

  /** `127.0.0.1:port` */
  get address(): string {
    return `${this.host}:${this.clientPort}`;
  }

  get url(): string {
    return `${this.options.clientScheme ?? 'http'}://${this.address}`;
  }

  /** The address without the proxy, for HTTP/1.1. */
  get ownUrl(): string {
    return `${this.options.clientScheme ?? 'http'}://${this.host}:${this.ownPort}`;
  }

  get peerUrl(): string {
    return `${this.options.peerScheme ?? 'http'}://${this.host}:${this.peerPort}`;
  }

  /** The peer URL that the other members know. */
  get advertisedPeerUrl(): string {
    const port = this.options.place?.advertisedPeerPort ?? this.peerPort;
    return `${this.options.peerScheme ?? 'http'}://${this.host}:${port}`;
  }

  get name(): string {
    return this.options.place?.name ?? 'test';
  }

  get dataDirectory(): string {
    return join(this.directory, 'data');
  }

  get pid(): number {
    if (this.child?.pid === undefined) throw new Error(`the ${this.kind} member is not running`);
    return this.child.pid;
  }

  /** The output since the last start. Only the end is kept when it is long. */
  get output(): string {
    return this.text;
  }

  /**
   * Resolves when the member reports that it serves clients. Rejects with its output when it ends before
   * that.
   */
  async start(): Promise<void> {
    const ended = this.spawn();
    const child = this.child!;
    const ready = new Promise<void>((resolve) => {
      const look = (): void => {
        if (this.text.includes('ready to serve client requests')) resolve();
      };
      child.stdout!.on('data', look);
      child.stderr!.on('data', look);
    });
    await Promise.race([
      ready,
      ended.then((code) => {
        throw new Error(`the ${this.kind} member ended with ${code} before it was ready:\n${this.text}`);
      }),
    ]);
    void ended.then((status) => {
      if (status !== 0 && !this.expectedToEnd.has(child)) this.reportEnd(status);
    });
    if (this.ownPort === this.clientPort) return;
    const members = [`${this.host}:${this.ownPort}`];
    this.proxy ??= await NginxProcess.start({ members, port: this.clientPort });
  }

  /** Also waits for the config center, whose start would otherwise count against the deadline of the first request. */
  async startWithCenter(send: typeof fetch = fetch): Promise<void> {
    await this.start();
    await this.waitForCenter(send);
  }

  /** Starts the config center with an anonymous request. The member responds with 503 while that start fails. */
  async waitForCenter(send: typeof fetch = fetch): Promise<void> {
    await until(`the config center of ${this.name}`, async () => {
      const response = await send(`${this.ownUrl}/api/v1/session`);
      await response.arrayBuffer();
      return response.status !== 503;
    });
  }

  /** Starts the member and waits for its end, for starts that must fail. Returns the exit code. */
  async startExpectingEnd(): Promise<number | string> {
    return this.spawn();
  }

  /** Sends a signal and waits until the process has ended. */
  async stop(signal: NodeJS.Signals = 'SIGTERM'): Promise<void> {
    const child = this.child;
    if (child === undefined || child.exitCode !== null || child.signalCode !== null) return;
    this.expectedToEnd.add(child);
    const ended = new Promise((resolve) => child.once('exit', resolve));
    child.kill(signal);
    await ended;
  }

  /** Resolves with the exit code or signal when the process ends. */
  async ended(): Promise<number | string> {
    const child = this.child;
    if (child === undefined) throw new Error('the member was never started');
    this.expectedToEnd.add(child);
    if (child.exitCode !== null) return child.exitCode;
    if (child.signalCode !== null) return child.signalCode;
    return new Promise((resolve) =>
      child.once('exit', (code, signal) => resolve(code ?? signal ?? 'unknown')),
    );
  }

  async remove(): Promise<void> {
    await this.stop('SIGKILL');
    await this.proxy?.stop();
    // The config center outlives a killed member briefly, and may create its index meanwhile.
    // The retries of rmSync do not list the directory again.
    for (let attempt = 1; ; attempt++) {
      try {
        return rmSync(this.directory, { recursive: true, force: true });
      } catch (error) {
        if ((error as NodeJS.ErrnoException).code !== 'ENOTEMPTY' || attempt === 10) throw error;
      }
    }
  }

  /** A test sees only that its requests fail, so the cause has to be printed. */
  private reportEnd(status: number | string): void {
    const log = this.text.slice(-reportedLogLength);
    process.stderr.write(`The ${this.kind} member ${this.name} ended unexpectedly with ${status}:\n${log}\n`);
  }

  private spawn(): Promise<number | string> {
    const own =
      this.kind === 'etcd'
        ? [etcdProgram.path]
        : [process.execPath, ...(this.options.nodeArguments ?? []), this.program, 'server'];
    const [command, ...args] = [
      ...(this.options.wrapper ?? []),
      ...own,
      ...this.flags(),
      ...(this.options.flags ?? []),
    ];
    this.text = '';
    const child = spawn(command, args, {
      cwd: this.options.configFile === undefined ? undefined : dirname(this.options.configFile),
      stdio: ['ignore', 'pipe', 'pipe'],
      env: { ...compileCache, ...process.env, ...this.options.environment, ...this.environment },
    });
    this.child = child;
    const read = (chunk: Buffer): void => {
      this.text = (this.text + chunk.toString('utf8')).slice(-200_000);
      this.onOutput?.(chunk);
    };
    child.stdout.on('data', read);
    child.stderr.on('data', read);
    return new Promise((resolve, reject) => {
      child.once('error', reject);
      child.once('close', (code, signal) => resolve(code ?? signal ?? 'unknown'));
    });
  }

  /** The flags that the server shares with a snapshot restore. */
  get identityFlags(): string[] {
    const { advertisedPeerUrl, name } = this;
    return [
      `--name=${name}`,
      `--data-dir=${this.dataDirectory}`,
      `--initial-advertise-peer-urls=${advertisedPeerUrl}`,
      `--initial-cluster=${this.options.place?.initialCluster ?? `${name}=${advertisedPeerUrl}`}`,
    ];
  }

  private flags(): string[] {
    const { peerUrl } = this;
    const { place, configFile } = this.options;
    if (configFile !== undefined) return [`--config-file=${configFile}`];
    return [
      ...this.identityFlags,
      `--listen-client-urls=${this.ownUrl}`,
      `--advertise-client-urls=${this.url}`,
      `--listen-peer-urls=${peerUrl}`,
      `--initial-cluster-state=${place?.state ?? 'new'}`,
    ];
  }
}
