import { delimiter, dirname } from 'node:path';
import { type ClientOptions, type ConclaveClient } from '@conclave/client';
import { type MemberKind, MemberProcess, conclaveProgram } from '../../members/member-process.js';
import { StoreFixture } from '../../members/store-fixture.js';
import { type CommandResult, runCommand } from '../server/command.js';
import { CenterProcess } from './center-process.js';

const program = conclaveProgram;

/**
 * A store with its config center. The center runs beside our own member, or as a separate process for etcd.
 */
export class CenterFixture extends StoreFixture {
  private constructor(
    readonly member: MemberProcess,
    /** The address of the config center. */
    readonly url: string,
    private readonly center: CenterProcess | undefined,
  ) {
    super();
  }

  /** Resolves when the config center responds. */
  static async start(kind: MemberKind): Promise<CenterFixture> {
    const member = await MemberProcess.create(kind, { flags: ['--bcrypt-cost=4'] });
    await member.start();
    if (kind === 'conclave')
      return new CenterFixture(member, member.url, undefined).started(member.waitForCenter());
    const center = await CenterProcess.start(member.address, []);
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

  script(text: string): Promise<CommandResult> {
    return runCommand('sh', ['-c', text], { environment: this.environment });
  }

  private get environment(): NodeJS.ProcessEnv {
    const path = `${dirname(program)}${delimiter}${process.env['PATH'] ?? ''}`;
    return { PATH: path, CONCLAVE_CENTER_URL: this.url, CONCLAVE_AUTHOR: 'Ann' };
  }

  protected async remove(): Promise<void> {
    await this.center?.end();
    await this.member.stop();
    await this.member.remove();
  }
}
