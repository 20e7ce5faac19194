import { type ChildProcess, spawn } from 'node:child_process';
import { join } from 'node:path';
import { repositoryRoot } from '../../members/member-process.js';

/** A program of examples/, started like `npm run example`. */
export class Example {
  private text = '';
  readonly ended: Promise<number | string>;

  private constructor(private readonly child: ChildProcess) {
    child.stdout?.on('data', (chunk) => (this.text += String(chunk)));
    child.stderr?.on('data', (chunk) => (this.text += String(chunk)));
    this.ended = new Promise((resolve) =>
      child.on('close', (code, signal) => resolve(signal ?? code ?? 'unknown')),
    );
  }

  static start(name: string, endpoint: string, compiled = 'examples/dist'): Example {
    return new Example(
      spawn(process.execPath, [join(compiled, name, 'src/main.js')], {
        cwd: repositoryRoot,
        env: { ...process.env, CONCLAVE_ENDPOINTS: endpoint, NO_COLOR: '1' },
      }),
    );
  }

  get output(): string {
    return this.text;
  }

  /**
   * Resolves when the output matches all patterns. Rejects with the output when the program ends before that.
   */
  async says(...words: readonly RegExp[]): Promise<void> {
    const ended = this.ended.then((end) => {
      if (!this.hasSaid(words)) throw new Error(`ended with ${end}:\n${this.text}`);
    });
    const said = new Promise<void>((resolve) => {
      const look = (): void => void (this.hasSaid(words) && resolve());
      look();
      this.child.stdout?.on('data', look);
    });
    await Promise.race([said, ended]);
  }

  async stop(): Promise<number | string> {
    this.child.kill('SIGTERM');
    return this.ended;
  }

  private hasSaid(words: readonly RegExp[]): boolean {
    return words.every((each) => each.test(this.text));
  }
}
