import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { onTestFinished } from 'vitest';
import { adapted } from '../../docs/markdown.js';
import { repositoryRoot } from '../../members/member-process.js';
import { type BehaviorFixture, type Files } from '../behavior-fixture.js';

export interface StartedCommand {
  readonly child: ChildProcess;
  /** Its standard output and standard error so far. */
  readonly lines: readonly string[];
  readonly exitCode: Promise<number | null>;
}

/** The start of a command line that connects as the manual does. */
export const withUrl = "CONCLAVE_URL='conclave://127.0.0.1:2379?app=shop&env=dev&scope=app'";

/** A reader's project: a folder with files of the manual, the repository's packages and its own cache. */
export class SampleProject {
  private readonly folder: string;

  constructor(
    private readonly fixture: BehaviorFixture,
    files: Files,
  ) {
    this.folder = fixture.folder(files);
    symlinkSync(join(repositoryRoot, 'node_modules'), join(this.folder, 'node_modules'));
  }

  /** Runs shell commands against the fixture's member. The last line replaces the shell, so that it gets signals. */
  start(commands: string): StartedCommand {
    const script = adapted(commands, { '127.0.0.1:2379': this.fixture.member.address });
    const child = spawn('sh', ['-ec', script.replace(/.*$/, 'exec env $&')], {
      cwd: this.folder,
      env: { PATH: process.env['PATH'], XDG_CACHE_HOME: this.folder, CONCLAVE_START_TIMEOUT: '60s' },
    });
    onTestFinished(() => void child.kill('SIGKILL'));
    const lines: string[] = [];
    for (const input of [child.stdout, child.stderr])
      createInterface({ input }).on('line', (line) => lines.push(line));
    return { child, lines, exitCode: once(child, 'close').then(() => child.exitCode) };
  }
}
