import { type ChildProcess, fork } from 'node:child_process';
import { rm } from 'node:fs/promises';
import { join, resolve } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { type KeptHistory, readFingerprints } from '@conclave/center/member';
import { type JobStatus } from '@conclave/center-api';
import { nodeRuntime, openPort, type Pipe, type Port } from '@conclave/grpc';
import { type Clock } from '../engine/platform/clock.js';
import { NodeClock } from '../engine/platform/node-clock.js';
import { type MetricRegistry } from '../metrics/registry.js';
import {
  type CenterSockets,
  createCenterFolder,
  defaultKeyringIn,
  openCenterSockets,
} from './center-folder.js';
import { registerCenterMetrics } from './center-metrics.js';
import { CenterProcess } from './center-process.js';
import { placeVariable, type RunningCenter } from './running-center.js';

export interface CenterSupervisorOptions {
  readonly version: string;
  readonly history: KeptHistory;
  /** The center's part of the data directory. Undefined for an in-memory member, which uses a temporary folder. */
  readonly directory?: string | undefined;
  /** The database for search and audit; undefined: a temporary file of the host. */
  readonly index: string | undefined;
  /** See {@link RunningCenter}. */
  readonly administratorLink?: string | undefined;
  /** See {@link RunningCenter}. */
  readonly publicHosts?: readonly string[];
  readonly certificates?: RunningCenter['certificates'];
  /** The master keyring file; empty or undefined for the one in `directory`. */
  readonly keyring?: string;
  /** True if the member takes backups. It then generates no keyring, which a lost disk would take with it. */
  readonly hasBackups?: boolean;
  readonly proxy?: RunningCenter['proxy'];
  readonly logger: {
    info(message: string, fields?: object): void;
    warn(message: string, fields?: object): void;
  };
  /** Handles the center's connections to the store. */
  readonly takeHttp2: (pipe: Pipe, head: Uint8Array) => void;
  /** Schedules the heartbeat; default: the system's clock. */
  readonly clock?: Pick<Clock, 'after'>;
  /** Called after a center that hangs was killed. If it is stuck in disk I/O, its connections stay open. */
  readonly onKilled?: () => void;
  /** Receives the leases of the jobs that the center has stopped after `resign()`. */
  readonly onResigned?: (leases: readonly bigint[]) => void;
  /** Receives the center's metrics. */
  readonly registry?: MetricRegistry;
  /** The program to run; default: the config center. */
  readonly program?: URL;
}

const centerProgram = new URL('./member-center.js', import.meta.url);
/** The first pause before a restart. It grows when the center keeps ending. */
const firstRestartMs = 200;
const lastRestartMs = 30_000;
/** After running this long, the center counts as started successfully. */
const soundAfterMs = 60_000;

/**
 * Runs the config center of a member in a process of its own, so that parsers and diffs never delay
 * heartbeats. The process starts with the first request for it. Every exit or hang, before or after it serves, is
 * logged and followed by another attempt.
 *
 * Invariant: `socket` is the path of a center that serves or is starting; undefined before the first request.
 */
export class CenterSupervisor {
  private socket: Promise<string> | undefined;
  private folder: string | undefined;
  private sockets: CenterSockets | undefined;
  private port: Port | undefined;
  private process: CenterProcess | undefined;
  private restarts = 0;
  private restartMs = firstRestartMs;
  private readonly stopping = new AbortController();

  constructor(private readonly options: CenterSupervisorOptions) {
    if (options.registry === undefined) return;
    registerCenterMetrics(options.registry, {
      isNeeded: () => this.socket !== undefined,
      restarts: () => this.restarts,
      samples: () => this.process?.samples,
    });
  }

  /**
   * Returns the Unix socket on which the center answers HTTP, once it does. Rejects when the center cannot be
   * started.
   */
  ready(): Promise<string> {
    if (this.stopping.signal.aborted) return Promise.reject(new Error('the member is stopping'));
    this.socket ??= this.start();
    return this.socket;
  }

  /** The background jobs as of the last heartbeat. Undefined while no center runs. */
  jobs(): readonly JobStatus[] | undefined {
    return this.process?.jobs;
  }

  /** Makes a running center stop its elected jobs. */
  resign(): void {
    this.process?.resign();
  }

  /** The fingerprints in the center's keyring file, also while no center runs. */
  async masterKeys(): Promise<readonly string[]> {
    const { directory = this.folder, keyring = '' } = this.options;
    if (keyring === '' && directory === undefined) return [];
    return readFingerprints(this.keyringIn(directory ?? '').file);
  }

  async stop(): Promise<void> {
    this.stopping.abort();
    await this.process?.stop();
    await this.socket?.catch(() => undefined);
    await this.port?.close();
    this.sockets?.release();
    this.sockets = undefined;
    // The member must still shut down cleanly if its disk has become read-only. The next start removes the folder.
    if (this.folder !== undefined)
      await rm(this.folder, { recursive: true, force: true }).catch(() => undefined);
  }

  private async start(): Promise<string> {
    try {
      const folder = (this.folder ??= await createCenterFolder(this.options.directory));
      const { http, store } = (this.sockets ??= openCenterSockets(folder));
      this.port ??= await openPort(nodeRuntime, { path: store }, { http2: this.options.takeHttp2 });
      await rm(http, { force: true });
      this.stopping.signal.throwIfAborted();
      await this.run(folder);
      return http;
    } catch (error) {
      this.retry(
        'the config center failed to start; retrying',
        error instanceof Error ? error.message : String(error),
      );
      throw error;
    }
  }

  /** Resolves when the center serves. */
  private run(folder: string): Promise<void> {
    const { clock = new NodeClock(), logger, onKilled } = this.options;
    const startedAt = performance.now();
    return new Promise((resolve, reject) => {
      this.process = new CenterProcess(this.fork(folder), clock, {
        onReady: resolve,
        onDefect: (error) => logger.warn('error in the config center', { error }),
        onResigned: (leases) => this.options.onResigned?.(leases),
        onEnd: ({ wasReady, wasKilled, error }) => {
          this.process = undefined;
          if (wasKilled) onKilled?.();
          if (!wasReady) return reject(new Error(error));
          if (performance.now() - startedAt > soundAfterMs) this.restartMs = firstRestartMs;
          const event = wasKilled ? 'stopped responding and was killed' : 'exited';
          this.retry(`the config center ${event}; restarting it`, error);
        },
      });
    });
  }

  private keyringIn(directory: string): RunningCenter['keyring'] {
    const { keyring: file = '', hasBackups = false } = this.options;
    return { file: resolve(file || defaultKeyringIn(directory)), isDefault: file === '' && !hasBackups };
  }

  private fork(folder: string): ChildProcess {
    const { program = centerProgram, version, history, administratorLink, publicHosts = [] } = this.options;
    const index = this.options.index ?? join(folder, 'index.sqlite');
    const link = administratorLink === undefined ? {} : { administratorLink };
    const { directory = folder, certificates } = this.options;
    const keyring = this.keyringIn(directory);
    const place: RunningCenter = {
      folder,
      version,
      history,
      index,
      keyring,
      proxy: this.options.proxy,
      publicHosts,
      certificates,
      ...link,
    };
    return fork(program, [], {
      stdio: ['ignore', 'ignore', 'pipe', 'ipc'],
      // Without a listener, SIGUSR1 opens a debugger in a process that has the master keys.
      execArgv: ['--import=data:text/javascript,process.on("SIGUSR1",()=>{})'],
      // Everybody on the machine can read a command line, and the URL of a database has a password.
      // SQLite writes large sorts and statement journals to temporary files.
      env: { SQLITE_TMPDIR: folder, ...process.env, [placeVariable]: JSON.stringify(place) },
    });
  }

  private retry(message: string, error: string): void {
    const { signal } = this.stopping;
    if (signal.aborted) return;
    this.restarts += 1;
    this.options.logger.warn(message, { 'in-ms': this.restartMs, error });
    this.socket = delay(this.restartMs, undefined, { signal, ref: false }).then(() => this.start());
    this.socket.catch(() => undefined);
    this.restartMs = Math.min(lastRestartMs, this.restartMs * 2);
  }
}
