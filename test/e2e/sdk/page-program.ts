import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { createInterface } from 'node:readline';
import ts from 'typescript';
import { expect, onTestFinished } from 'vitest';
import { repositoryRoot } from '../../members/member-process.js';

const compilerOptions = {
  module: ts.ModuleKind.ESNext,
  target: ts.ScriptTarget.ES2022,
  experimentalDecorators: true,
  emitDecoratorMetadata: true,
};

export function javaScriptOf(code: string): string {
  return ts.transpileModule(code, { compilerOptions }).outputText;
}

/** A whole program from a page of the manual, which runs in its own process until the test ends. */
export class PageProgram {
  /** Its standard output and standard error. */
  readonly lines: string[] = [];
  /** Resolves with the exit code, after the last line. */
  readonly exitCode: Promise<number | null>;
  readonly child: ChildProcess;

  /**
   * @param name the program's first argument.
   * @param variables added to those of this process.
   */
  constructor(code: string, address: string, name = '', variables: NodeJS.ProcessEnv = {}) {
    const local = code.replace('127.0.0.1:2379', address).replace("env: 'dev'", "env: 'dev', cache: false");
    const args = ['--input-type=module', '--eval', javaScriptOf(local), 'program', name];
    const child = spawn(process.execPath, args, {
      cwd: repositoryRoot,
      env: { ...process.env, ...variables },
    });
    onTestFinished(() => void child.kill('SIGKILL'));
    for (const input of [child.stdout, child.stderr])
      createInterface({ input }).on('line', (line) => this.lines.push(line));
    this.exitCode = once(child, 'close').then(() => child.exitCode);
    this.child = child;
  }

  async printed(line: string): Promise<void> {
    await expect.poll(() => this.lines, { timeout: 30_000 }).toContain(line);
  }
}
