import { appendFileSync, existsSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { MemberCluster } from '../members/member-cluster.js';
import { conclaveProgram, type MemberProcess } from '../members/member-process.js';
import { type ClusterCredentials, createCredentials } from './credentials.js';
import { until } from './until.js';

export interface ClusterOptions {
  /** The `conclave` executable. Default: the one that all tests use. */
  readonly program?: string | undefined;
  /** Further flags for every member. */
  readonly flags?: readonly string[];
}

/** Three members with TLS, a shared keyring, and the flags of the production checklist. */
export class ProductionCluster {
  private constructor(
    private readonly cluster: MemberCluster,
    /** Contains the certificates, the keyring, the backups and the logs. */
    readonly folder: string,
    readonly credentials: ClusterCredentials,
    readonly program: string,
  ) {}

  /** Creates the files and chooses ports. `start` starts the members. */
  static async create({ program = conclaveProgram, flags = [] }: ClusterOptions): Promise<ProductionCluster> {
    const folder = mkdtempSync(join(tmpdir(), 'conclave-fixture-'));
    const credentials = createCredentials(folder);
    const checklist = [
      '--require-auth',
      '--auto-compaction-retention=1h',
      `--backup-dir=${join(folder, 'backups')}`,
    ];
    const members = await MemberCluster.create('conclave', 3, {
      clientScheme: 'https',
      peerScheme: 'https',
      flags: [...credentials.memberFlags, ...checklist, ...flags],
    });
    const cluster = new ProductionCluster(members, folder, credentials, program);
    for (const member of cluster.members) {
      member.program = program;
      member.onOutput = (chunk) => appendFileSync(cluster.logFile(member), chunk);
    }
    return cluster;
  }

  get members(): readonly MemberProcess[] {
    return this.cluster.members;
  }

  get urls(): string[] {
    return this.cluster.urls;
  }

  /** The member's output, across restarts. */
  logFile({ name }: MemberProcess): string {
    return join(this.folder, `${name}.log`);
  }

  start(): Promise<void> {
    return this.cluster.start();
  }

  /** The secret of the first member's one-time link, which creates root. */
  async firstAdministratorSecret(): Promise<string> {
    const file = join(this.members[0]!.dataDirectory, 'first-administrator');
    const read = (): string | undefined =>
      existsSync(file) ? /#(\S+)\n/.exec(readFileSync(file, 'utf8'))?.[1] : undefined;
    await until(`a link in ${file}`, () => read() !== undefined);
    return read()!;
  }

  async remove(): Promise<void> {
    for (const member of this.members) member.onOutput = undefined;
    await this.cluster.remove();
    rmSync(this.folder, { recursive: true, force: true });
  }
}
