import { randomBytes } from 'node:crypto';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { delimiter, dirname, join } from 'node:path';
import { CenterClient, type CenterClientOptions, type NamespaceName } from '@conclave/center-api';
import { type ClientOptions, type ConclaveClient, createClient } from '@conclave/client';
import { afterAll, beforeAll, expect, onTestFinished, vi } from 'vitest';
import { servingRequests } from '../e2e/center/served-requests.js';
import { type CommandResult, runCommand } from '../e2e/server/command.js';
import { conclaveProgram, type MemberKind, MemberProcess } from '../members/member-process.js';
import { password } from '../production/team.js';
import { serveStandalone } from './in-process-center.js';
import { InProcessMember, type MemberOptions } from './in-process-member.js';
import { type CliOptions, CliRun, runCli } from './run-cli.js';

export { password };
export const rootAuth = { username: 'root', password };

/** An instance counts the HTTP requests of its process, which here are those of the center. */
const withoutRequests = servingRequests(() => 200, 0);

export type Files = Readonly<Record<string, string | Uint8Array>>;

export interface FixtureOptions extends MemberOptions {
  /** etcd runs as a process, and gets a standalone center. */
  readonly kind?: MemberKind;
  /** A running member to use instead of a new one. */
  readonly member?: InProcessMember | MemberProcess;
  /** Further flags of our own member. */
  readonly flags?: readonly string[];
  /** Starts no center. Our own member still does so on demand. */
  readonly isLazy?: boolean;
}

export function useFixture(options?: FixtureOptions): BehaviorFixture {
  return new BehaviorFixture().use(options);
}

/** A fixture for the current test only. */
export async function startFixture(options?: FixtureOptions): Promise<BehaviorFixture> {
  const fixture = new BehaviorFixture();
  onTestFinished(() => fixture.end());
  await fixture.start(options);
  return fixture;
}

/** A member, its config center, the SDK and the CLI in one process. See README.md. */
export class BehaviorFixture {
  member!: InProcessMember | MemberProcess;
  /** The address of the config center. */
  url = '';
  /** An admin client without credentials. */
  readonly api = this.admin();
  private readonly cleanups: (() => Promise<void> | void)[] = [];

  /** Runs the fixture for all tests of the file or `describe` block. */
  use(options?: FixtureOptions): this {
    beforeAll(() => this.start(options));
    afterAll(() => this.end());
    return this;
  }

  async start({ member, isLazy = false, ...options }: FixtureOptions = {}): Promise<void> {
    this.member = member ?? (await this.startMember(options));
    this.url = this.member.url;
    if (isLazy) return;
    if (this.member instanceof InProcessMember) await this.member.center?.start();
    else this.url = await this.startStandalone();
  }

  /** Starts another center, with a master key of its own, and returns its URL. */
  async startStandalone(auth?: ClientOptions['auth'], { hasLogin = false } = {}): Promise<string> {
    const folder = this.folder({ 'master.keys': randomBytes(32).toString('base64') });
    const center = await serveStandalone({ endpoints: [this.member.address], auth }, folder, hasLogin);
    this.cleanups.push(() => center.close());
    return center.url!;
  }

  /** You can create an admin client before the start. */
  admin(options: Partial<CenterClientOptions> = {}): CenterClient {
    return new CenterClient({
      url: '',
      fetch: (path, init) => fetch(this.url + (path as string), init),
      author: { kind: 'person', name: 'Ann' },
      ...options,
    });
  }

  as(name: string, given = password): CenterClient {
    return this.admin({ user: { name, password: given } });
  }

  client(options: Partial<ClientOptions> = {}): ConclaveClient {
    const config = options.config && { env: 'dev', ...withoutRequests, ...options.config };
    const client = createClient({ endpoints: [this.member.address], ...options, config });
    // A client that has lost its access would wait in vain for the release of its locks.
    this.cleanups.push(() => client.close({ drain: '200ms' }));
    return client;
  }

  /** The client of an application, without a cache or variables. */
  instance(
    config: NonNullable<ClientOptions['config']>,
    options: Partial<ClientOptions> = {},
  ): ConclaveClient {
    return this.client({
      onWarning: () => undefined,
      ...options,
      config: { cache: false, environment: {}, ...config },
    });
  }

  /** Runs `conclave …` to its end. A string is split at spaces. */
  cli(line: string | readonly string[], options: CliOptions = {}): Promise<CommandResult> {
    const environment = { ...this.environment, ...options.environment };
    return runCli(typeof line === 'string' ? line.split(' ') : line, { ...options, environment });
  }

  /** Like `cli`, but checks the exit code, and returns stdout followed by stderr. */
  async run(line: string, expectedCode = 0): Promise<string> {
    const { code, stdout, stderr } = await this.cli(line);
    expect(code, stderr).toBe(expectedCode);
    return stdout.toString() + stderr;
  }

  config(...words: readonly string[]): Promise<CommandResult> {
    return this.cli(['config', ...words]);
  }

  /** Starts `conclave config …`. */
  begin(...words: readonly string[]): CliRun {
    return new CliRun(['config', ...words], { environment: this.environment });
  }

  /** Runs a shell script, in which each `conclave` is a process. */
  script(text: string): Promise<CommandResult> {
    const PATH = `${dirname(conclaveProgram)}${delimiter}${process.env['PATH']}`;
    return runCommand('sh', ['-c', text], { environment: { ...this.environment, PATH } });
  }

  /** Releases these values, after creating the names that are missing. */
  async publish({ env, app, namespace }: NamespaceName, ...assignments: readonly string[]): Promise<void> {
    await this.run(`config set ${app}/${namespace} ${assignments.join(' ')} --create --env ${env}`);
    await this.run(`config release ${app}/${namespace} --env ${env}`);
  }

  /** Creates root and these users directly in the store, each with its roles and with `password`. */
  async enableAuthentication(users: Readonly<Record<string, readonly string[]>> = {}): Promise<void> {
    for (const role of new Set(Object.values(users).flat())) await this.run(`role add ${role}`);
    for (const [name, roles] of Object.entries({ root: ['root'], ...users })) {
      // A cluster rejects the first user until all members are connected.
      await vi.waitFor(() => this.run(`user add ${name}:${password}`));
      for (const role of roles) await this.run(`user grant-role ${name} ${role}`);
    }
    await this.run('auth enable');
  }

  /** A temporary folder with these files. */
  folder(files: Files = {}): string {
    const folder = mkdtempSync(join(tmpdir(), 'conclave-files-'));
    this.cleanups.push(() => rmSync(folder, { recursive: true }));
    for (const [path, content] of Object.entries(files)) {
      mkdirSync(dirname(join(folder, path)), { recursive: true });
      writeFileSync(join(folder, path), content);
    }
    return folder;
  }

  async end(): Promise<void> {
    for (const cleanup of this.cleanups.splice(0).reverse()) await cleanup();
  }

  private async startMember({ kind, flags = [], ...options }: FixtureOptions): Promise<typeof this.member> {
    const member =
      kind === 'etcd'
        ? await MemberProcess.create(kind, { flags: ['--bcrypt-cost=4'] })
        : await InProcessMember.create(options);
    this.cleanups.push(() => member.remove());
    await member.start(...flags);
    return member;
  }

  /** The variables that point a command at this fixture. */
  get environment(): NodeJS.ProcessEnv {
    return { CONCLAVE_CENTER_URL: this.url, CONCLAVE_ENDPOINTS: this.member.address, CONCLAVE_AUTHOR: 'Ann' };
  }
}
