import { type ChildProcessWithoutNullStreams, spawn } from 'node:child_process';
import { appendFileSync } from 'node:fs';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { until } from '../../production/until.js';
import { type Exit, type History, type Readings, type Role } from '../history.js';
import { type Launcher } from '../plan.js';
import { type Backend, type Reply, send, type SendOptions } from './proxy.js';

export interface PodSpec {
  readonly role: Role;
  readonly warmsUp: boolean;
  readonly launcher: Launcher;
}

export interface PodContext {
  /** The application's folder. */
  readonly folder: string;
  readonly logFolder: string;
  /** The `conclave` executable. */
  readonly program: string;
  readonly variables: NodeJS.ProcessEnv;
  readonly history: History;
}

const application = ['--import', '@conclave/client/register', 'dist/drill/main.js'];
const wrapper = ['run', '--restart', '--pass-credentials', '--grace=120s', '--start-timeout=60s'];

const backOffMs = 2_000;

/** One instance of the application. If it exits by itself, it restarts with its name and cache, as a container does. */
export class Pod implements Backend {
  sent: Exit['sent'];
  private listener: { readonly pid: number; readonly url: string } | undefined;
  /** Undefined between an exit and the restart. */
  private child: ChildProcessWithoutNullStreams | undefined;
  private restart: NodeJS.Timeout | undefined;

  constructor(
    readonly name: string,
    readonly spec: PodSpec,
    private readonly context: PodContext,
  ) {
    this.start();
  }

  /** True once it has exited and will not restart. */
  get hasExited(): boolean {
    return this.sent !== undefined && this.child === undefined;
  }

  private start(): void {
    const { name, spec, context } = this;
    const { folder, program, variables, history } = context;
    const launcher =
      spec.launcher === 'run' ? [program, ...wrapper, `--instance-id=${name}`, '--', process.execPath] : [];
    const own = { POD_NAME: name, POD_ROLE: spec.role, POD_WARMS_UP: String(spec.warmsUp) };
    const env = { ...variables, ...own, XDG_CACHE_HOME: join(folder, 'cache', name) };
    this.child = spawn(process.execPath, [...launcher, ...application], { cwd: folder, env });
    for (const input of [this.child.stdout, this.child.stderr])
      createInterface({ input }).on('line', (line) => this.onLine(line));
    this.child.once('close', (code, signal) => {
      if (this.sent === undefined) this.restart = setTimeout(() => this.start(), backOffMs);
      this.child = undefined;
      this.listener = undefined;
      history.exits.push({ pod: name, at: Date.now(), status: code ?? signal!, sent: this.sent });
    });
  }

  async send(path: string, options?: SendOptions): Promise<Reply | undefined> {
    const { listener } = this;
    if (listener === undefined) return undefined;
    const reply = await send(listener.url + path, options);
    if (reply === undefined && this.listener === listener) this.listener = undefined;
    return reply && { ...reply, process: `${this.name}/${listener.pid}` };
  }

  /** Waits until the pod serves, and returns its settings. Resolves to undefined if it exits instead. */
  async readings(): Promise<Readings | undefined> {
    let reply: Reply | undefined;
    await until(
      `${this.name} to serve`,
      async () => (reply = await this.send('/settings'))?.status === 200 || this.hasExited,
    );
    return reply?.status === 200 ? (JSON.parse(reply.body) as Readings) : undefined;
  }

  stop(): Promise<void> {
    return this.signal('SIGTERM');
  }

  /** Kills the application and its wrapper. The wrapper's watchdog stops an application that does not listen yet. */
  async kill(): Promise<void> {
    const pid = this.listener?.pid;
    if (pid !== undefined) {
      this.context.history.kills.push({ process: `${this.name}/${pid}`, at: Date.now() });
      try {
        process.kill(pid, 'SIGKILL');
      } catch (error) {
        if ((error as NodeJS.ErrnoException).code !== 'ESRCH') throw error;
      }
    }
    await this.signal('SIGKILL');
  }

  private signal(signal: NonNullable<Exit['sent']>): Promise<void> {
    this.sent = signal;
    clearTimeout(this.restart);
    this.child?.kill(signal);
    return until(`${this.name} to exit after ${signal}`, () => this.hasExited);
  }

  private onLine(line: string): void {
    appendFileSync(join(this.context.logFolder, `${this.name}.log`), `${new Date().toISOString()} ${line}\n`);
    const match = /^Process (\d+) listens on (\S+)$/.exec(line);
    if (match !== null) this.listener = { pid: Number(match[1]), url: match[2] };
    const end = /^Process (\d+) (crashes|is ended by its topic) at (\d+)$/.exec(line);
    if (end === null) return;
    const { kills, crashes } = this.context.history;
    const death = { process: `${this.name}/${end[1]}`, at: Number(end[3]) };
    if (!kills.some(({ process }) => process === death.process))
      (end[2] === 'crashes' ? crashes : kills).push(death);
  }
}
