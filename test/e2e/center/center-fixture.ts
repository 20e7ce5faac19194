import { spawn } from 'node:child_process';
import { mkdtempSync, rmSync, symlinkSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { delimiter, join } from 'node:path';
import { type ClientOptions, type ConclaveClient } from '@conclave/client';
import { type MemberKind, MemberProcess, conclaveProgram } from '../../members/member-process.js';
import { StoreFixture } from '../../members/store-fixture.js';
import { type CommandResult, runCommand } from '../server/command.js';
import { CenterProcess } from './center-process.js';

const program = conclaveProgram;

export interface InterruptibleCommand {
  /** All output until now. */
  printed(): string;
  /** Sends an interrupt. Resolves with the exit code. */
  interrupt(): Promise<number | null>;
}

/**
 * A store with its config center. The center runs beside our own member, or as a separate process for etcd.
 */
export class CenterFixture extends StoreFixture {
  /** A folder with the program under its real name, for scripts. */
  private readonly path = mkdtempSync(join(tmpdir(), 'conclave-path-'));

  private constructor(
    readonly member: MemberProcess,
    /** The address of the config center. */
    readonly url: string,
    private readonly center: CenterProcess | undefined,
  ) {
    super();
    symlinkSync(program, join(this.path, 'conclave'));
  }

  /** Resolves when the config center responds. */
  static async start(kind: MemberKind, standaloneFlags: readonly string[] = []): Promise<CenterFixture> {
    const fixture = await CenterFixture.startLazily(kind, standaloneFlags);
    return kind === 'conclave' ? fixture.started(fixture.member.waitForCenter()) : fixture;
  }

  /** Sends no request to the config center, for tests in which the member must start it. */
  static async startLazily(
    kind: MemberKind,
    standaloneFlags: readonly string[] = [],
  ): Promise<CenterFixture> {
    const member = await MemberProcess.create(kind, { flags: ['--bcrypt-cost=4'] });
    await member.start();
    if (kind === 'conclave') return new CenterFixture(member, member.url, undefined);
    const center = await CenterProcess.start(member.address, standaloneFlags);
    return new CenterFixture(member, center.url, center);
  }

  /** Makes a client of the store, such as an instance of an application. */
  client(options: Partial<ClientOptions> = {}): ConclaveClient {
    return this.connect({ endpoints: [this.member.address], ...options });
  }

  /** Runs `conclave config …` to its end. */
  config(...words: readonly string[]): Promise<CommandResult> {
    return runCommand(process.execPath, [program, 'config', ...words], { environment: this.environment });
  }

  /** Starts a `conclave config …` that runs until it is interrupted. */
  begin(...words: readonly string[]): InterruptibleCommand {
    const environment = { ...process.env, ...this.environment };
    const child = spawn(process.execPath, [program, 'config', ...words], { env: environment });
    const ended = new Promise<number | null>((resolve) => child.once('close', resolve));
    let printed = '';
    for (const stream of [child.stdout, child.stderr])
      stream.on('data', (text: Buffer) => (printed += text.toString()));
    return {
      printed: () => printed,
      interrupt: () => {
        child.kill('SIGINT');
        return ended;
      },
    };
  }

  script(text: string): Promise<CommandResult> {
    return runCommand('sh', ['-c', text], { environment: this.environment });
  }

  private get environment(): NodeJS.ProcessEnv {
    const path = `${this.path}${delimiter}${process.env['PATH'] ?? ''}`;
    return { PATH: path, CONCLAVE_CENTER_URL: this.url, CONCLAVE_AUTHOR: 'Ann' };
  }

  protected async remove(): Promise<void> {
    await this.center?.end();
    await this.member.stop();
    await this.member.remove();
    rmSync(this.path, { recursive: true, force: true });
  }
}
