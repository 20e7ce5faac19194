import { type ChildProcess, spawn } from 'node:child_process';
import { sdkFolder } from '../sdk-folder.js';

/** A report of the process. Times are milliseconds on the monotonic clock of the machine. */
export interface HolderReport {
  readonly event: 'acquired' | 'held' | 'suspect' | 'lost' | 'looked';
  readonly at: number;
  readonly key?: string;
  readonly deadline?: number;
  readonly reason?: string;
  readonly isHeld?: boolean;
  /** True when the signal had aborted before the first look at the clock. */
  readonly wasAborted?: boolean;
  /** The error code of a guarded transaction, or `committed`. */
  readonly guarded?: string;
}

/**
 * Acquires the lock and reports every event. On request it looks at the clock, at once or after a long
 * computation.
 */
const program = `
  import { createClient } from '@conclave/client';
  import { writeSync } from 'node:fs';
  const now = () => Number(process.hrtime.bigint()) / 1e6;
  const offset = now() - performance.now();
  const say = (report) => writeSync(1, JSON.stringify({ at: now(), ...report }) + '\\n');
  const [url, name, ttl] = process.argv.slice(1);
  const client = createClient({ endpoints: [url], onWarning: () => undefined });
  const handle = await client.locks.mutex(name, { ttl }).acquire();
  say({ event: 'acquired', key: handle.key });
  handle.validity$.subscribe(({ kind, deadline, reason }) =>
    say({ event: kind, reason, deadline: deadline === undefined ? undefined : deadline + offset }));
  const look = async () => {
    const wasAborted = handle.signal.aborted;
    const isHeld = handle.isHeld();
    const at = now();
    const guarded = await handle.guardTxn((txn) => txn).then(() => 'committed', (error) => error.code);
    say({ event: 'looked', at, wasAborted, isHeld, guarded });
  };
  process.stdin.on('data', (bytes) => {
    const computeMs = Number(bytes);
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, computeMs);
    void look();
  });
`;

/** A process that holds a lock, with the built SDK. */
export class HolderProcess {
  readonly reports: HolderReport[] = [];
  private readonly waiting = new Set<() => void>();

  private constructor(private readonly child: ChildProcess) {
    let text = '';
    child.stdout?.on('data', (chunk: Buffer) => {
      const lines = (text + chunk.toString('utf8')).split('\n');
      text = lines.pop() ?? '';
      for (const line of lines) this.reports.push(JSON.parse(line) as HolderReport);
      for (const look of this.waiting) look();
    });
  }

  static async start(url: string, name: string, ttl: string): Promise<HolderProcess> {
    const child = spawn(process.execPath, ['--input-type=module', '-e', program, url, name, ttl], {
      cwd: sdkFolder,
      stdio: ['pipe', 'pipe', 'inherit'],
    });
    const holder = new HolderProcess(child);
    const ended = new Promise<never>((_, reject) => {
      child.once('exit', (code) => reject(new Error(`the holder ended with code ${code}`)));
    });
    ended.catch(() => undefined);
    await Promise.race([holder.report('acquired'), ended]);
    return holder;
  }

  /** Resolves with the first report of this event. */
  report(event: HolderReport['event']): Promise<HolderReport> {
    return new Promise((resolve) => {
      const look = (): void => {
        const found = this.reports.find((report) => report.event === event);
        if (found === undefined) return;
        this.waiting.delete(look);
        resolve(found);
      };
      this.waiting.add(look);
      look();
    });
  }

  /** The last reported deadline. */
  get deadline(): number {
    return Math.max(...this.reports.map((report) => report.deadline ?? -Infinity));
  }

  /** Blocks the event loop for this time, and then checks the lock in the same turn. */
  look(computeMs = 0): void {
    this.child.stdin?.write(String(computeMs));
  }

  signal(signal: NodeJS.Signals): void {
    this.child.kill(signal);
  }

  async stop(): Promise<void> {
    if (this.child.exitCode !== null || this.child.signalCode !== null) return;
    const ended = new Promise((resolve) => this.child.once('exit', resolve));
    this.child.kill('SIGKILL');
    await ended;
  }
}
