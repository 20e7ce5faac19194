import { appendFileSync, existsSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { createDataFolder } from '../members/data-folder.js';
import { conclaveProgram, type MemberProcess } from '../members/member-process.js';
import { type ClusterCredentials, readCredentials } from './credentials.js';
import { httpsFetch } from './https-fetch.js';
import { initMembers } from './init-members.js';
import { until } from './until.js';

export interface ClusterOptions {
  /** The `conclave` executable. Default: the one that all tests use. */
  readonly program?: string | undefined;
  /** Further flags for every member. */
  readonly flags?: readonly string[];
  /** The number of members. Default: 3. */
  readonly size?: number;
}

/** Members that run from the folders of `conclave init`. */
export class ProductionCluster {
  private constructor(
    readonly members: readonly MemberProcess[],
    /** Contains the output of `conclave init`, the data, the backups and the logs. */
    readonly folder: string,
    readonly credentials: ClusterCredentials,
    readonly program: string,
  ) {}

  /** Creates the files and chooses ports. `start` starts the members. */
  static async create({
    program = conclaveProgram,
    size = 3,
    flags = [],
  }: ClusterOptions): Promise<ProductionCluster> {
    const folder = createDataFolder('conclave-fixture-');
    const members = await initMembers(program, folder, size, flags).catch((error: unknown) => {
      rmSync(folder, { recursive: true });
      throw error;
    });
    const cluster = new ProductionCluster(members, folder, readCredentials(folder, members), program);
    for (const member of cluster.members) {
      member.program = program;
      member.onOutput = (chunk) => appendFileSync(cluster.logFile(member), chunk);
    }
    return cluster;
  }

  get urls(): string[] {
    return this.members.map(({ url }) => url);
  }

  /** The member's output, across restarts. */
  logFile({ name }: MemberProcess): string {
    return join(this.folder, `${name}.log`);
  }

  async start(centers: number = this.members.length): Promise<void> {
    const send = httpsFetch({ ca: Buffer.from(this.credentials.ca) });
    await Promise.all(
      this.members.map((member, at) => (at < centers ? member.startWithCenter(send) : member.start())),
    );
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
    await Promise.all(this.members.map((member) => member.remove()));
    rmSync(this.folder, { recursive: true, force: true });
  }
}
