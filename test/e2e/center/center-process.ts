import { type ChildProcess, spawn } from 'node:child_process';
import { freePorts, conclaveProgram } from '../../members/member-process.js';

/** Runs `conclave center` for an existing store. */
export class CenterProcess {
  private constructor(
    private readonly child: ChildProcess,
    readonly url: string,
  ) {}

  /** Resolves when the center serves. @param member `host:port` */
  static async start(
    member: string,
    flags: readonly string[] = [],
    program = conclaveProgram,
  ): Promise<CenterProcess> {
    const [port = 0] = await freePorts(1);
    const words = ['center', '--endpoints', member, '--listen', `127.0.0.1:${port}`, ...flags];
    const child = spawn(process.execPath, [program, ...words], {
      stdio: ['ignore', 'pipe', 'inherit'],
    });
    await new Promise((ready, failed) => {
      child.stdout.once('data', ready);
      child.once('exit', (code) => failed(new Error(`the center exited with ${code} before it was ready`)));
    });
    return new CenterProcess(child, `http://127.0.0.1:${port}`);
  }

  async end(signal: NodeJS.Signals = 'SIGTERM'): Promise<void> {
    const ended = new Promise((resolve) => this.child.once('exit', resolve));
    if (this.child.kill(signal)) await ended;
  }
}
