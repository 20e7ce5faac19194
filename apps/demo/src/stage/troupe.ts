import { type ChildProcess, fork } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { monotonicMs, type Report, type StageMessage } from '../report.js';

/** The worker processes, by name. */
export class Troupe {
  private readonly children = new Map<string, ChildProcess>();

  constructor(
    private readonly endpoint: string,
    private readonly program: URL,
    private readonly onReport: (worker: string, report: Report) => void,
  ) {}

  get names(): readonly string[] {
    return [...this.children.keys()];
  }

  /** Starts a worker. Resolves with its process id when its Nest application is running. */
  async start(name: string): Promise<number> {
    const child = fork(fileURLToPath(this.program), {
      env: { ...process.env, DEMO_ENDPOINT: this.endpoint, DEMO_WORKER: name },
    });
    this.children.set(name, child);
    const ready = new Promise<void>((resolve, reject) => {
      child.once('message', () => resolve());
      child.once('exit', (code) => reject(new Error(`${name} ended with ${code} before it ran`)));
    });
    child.on('message', (report: Report) => this.onReport(name, report));
    await ready;
    return child.pid ?? 0;
  }

  /** Kills a worker. Resolves with the time after which it can do nothing more. */
  async kill(name: string): Promise<number> {
    const child = this.children.get(name);
    if (child === undefined) throw new Error(`there is no worker ${name}`);
    this.children.delete(name);
    const ended = new Promise((resolve) => child.once('exit', resolve));
    child.kill('SIGKILL');
    await ended;
    return monotonicMs();
  }

  /** Asks all workers to shut down in order, and waits for them. */
  async stop(): Promise<void> {
    await Promise.all(
      [...this.children.values()]
        .filter(({ connected }) => connected)
        .map(async (child) => {
          const ended = new Promise((resolve) => child.once('exit', resolve));
          const message: StageMessage = { kind: 'stop' };
          child.send(message);
          await ended;
        }),
    );
    this.children.clear();
  }
}
