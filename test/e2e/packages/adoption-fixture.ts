import { CenterClient, type Instance } from '@conclave/center-api';
import { type ClientOptions, createClient } from '@conclave/client';
import { instancesPrefix } from '@conclave/config-model';
import { execFileSync } from 'node:child_process';
import { createHmac } from 'node:crypto';
import { cpSync, mkdirSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { expect, onTestFinished } from 'vitest';
import { runCli } from '../../behavior/run-cli.js';
import { MemberProcess, repositoryRoot } from '../../members/member-process.js';
import { programs } from './adoption-programs.js';
import { Command } from './command.js';
import { nativeCompiler } from './compilers.js';
import { PackedPackages } from './packed-packages.js';

export const preload = ['--import', '@conclave/client/register'];
export const firstSecret = 'the-first-jwt-secret';
export const secondSecret = 'the-second-jwt-secret';

/** Its `examples/adopted-app` needs no database server, and must keep working with today's packages. */
export const exampleRelease = '26d3cb7';

const rootPassword = 'a long root password';

/** The packed packages, and a member with authentication enabled. */
export class AdoptionFixture {
  private constructor(
    readonly packed: PackedPackages,
    readonly member: MemberProcess,
    readonly center: CenterClient,
  ) {}

  static async start(
    install: (packed: PackedPackages) => Promise<void> | void = installExample,
  ): Promise<AdoptionFixture> {
    const packed = PackedPackages.create();
    await install(packed);
    const member = await MemberProcess.create('conclave', { flags: ['--bcrypt-cost=4'] });
    member.program = join(packed.folder('server'), 'bin/conclave');
    await member.startWithCenter();
    const options = { url: member.url, author: { kind: 'program', name: 'test' } } as const;
    await new CenterClient(options).createAdministrator({ password: rootPassword });
    const center = new CenterClient({ ...options, user: { name: 'root', password: rootPassword } });
    await center.enableAuthentication();
    return new AdoptionFixture(packed, member, center);
  }

  /** Takes a copy of the example through the steps of the guide. Each test has an app of its own. */
  async adopt(app: string, variables: Readonly<Record<string, string>> = {}): Promise<AdoptedApp> {
    const adopted = new AdoptedApp(this, app);
    const values = { PORT: '0', DB_FILE: 'released.sqlite', JWT_SECRET: firstSecret, ...variables };
    adopted.writeEnvFile(values);
    await this.prepare(
      'config',
      'import',
      adopted.path('.env'),
      `--app=${app}`,
      '--create',
      '--secret=JWT_SECRET',
    );
    await this.prepare('config', 'release', `${app}/env`);
    adopted.url = await this.prepare('tokens', 'create', app, '--url', '--namespaces=env');
    rmSync(adopted.path('.env'));
    return adopted;
  }

  /** The options of a client with full access. */
  get administrator(): ClientOptions {
    return { endpoints: [this.member.address], auth: { username: 'root', password: rootPassword } };
  }

  get administratorVariables(): NodeJS.ProcessEnv {
    const { address, url } = this.member;
    return { CONCLAVE_ENDPOINTS: address, CONCLAVE_CENTER_URL: url, CONCLAVE_USER: `root:${rootPassword}` };
  }

  /** Runs a setup command in this process. tutorial.spec.ts runs these commands with the packed CLI. */
  private async prepare(...words: readonly string[]): Promise<string> {
    const { code, stdout, stderr } = await runCli(words, { environment: this.administratorVariables });
    expect(code, stderr).toBe(0);
    return String(stdout).trim();
  }

  /** The result lists the reports that the app has had at any revision since this call. */
  async recordReports(app: string): Promise<() => Promise<string[]>> {
    const client = createClient(this.administrator);
    onTestFinished(() => client.close());
    const read = (revision?: bigint) =>
      client.kv.range(instancesPrefix('dev', app), { prefix: true, revision });
    const { revision: first } = await read();
    return async () => {
      const keys = new Set<string>();
      for (let { revision } = await read(); revision > first; revision--)
        for (const { key } of (await read(revision)).entries) keys.add(key);
      return [...keys];
    };
  }

  /** Makes the store unresponsive until the result is called, or the test ends. */
  pauseStore(): () => void {
    const resume = (): void => void process.kill(this.member.pid, 'SIGCONT');
    onTestFinished(resume);
    process.kill(this.member.pid, 'SIGSTOP');
    return resume;
  }

  async end(): Promise<void> {
    await this.member.remove();
    this.packed.remove();
  }
}

/** Compiles without type checks, which released-examples.spec.ts does, and links the executables as npm would. */
function installExample(packed: PackedPackages): void {
  const folder = join(packed.project, 'example');
  mkdirSync(folder);
  const input = execFileSync('git', ['archive', `${exampleRelease}:examples/adopted-app`], {
    cwd: repositoryRoot,
  });
  execFileSync('tar', ['x', '-C', folder], { input });
  execFileSync(process.execPath, [...nativeCompiler, '--noCheck'], { cwd: folder });
  for (const [name, code] of Object.entries(programs)) {
    mkdirSync(dirname(join(folder, name)), { recursive: true });
    writeFileSync(join(folder, name), code);
  }
  const executables = {
    'conclave-check': `@conclave/client/${packed.manifest('client').bin?.['conclave-check']}`,
    nest: '@nestjs/cli/bin/nest.js',
    typeorm: 'typeorm/cli.js',
  };
  mkdirSync(join(packed.project, 'node_modules/.bin'));
  for (const [name, path] of Object.entries(executables))
    symlinkSync(`../${path}`, join(packed.project, 'node_modules/.bin', name));
}

function copyExample({ project }: PackedPackages, name: string): string {
  const folder = join(project, 'apps', name);
  cpSync(join(project, 'example'), folder, { recursive: true });
  symlinkSync(join(project, 'node_modules'), join(folder, 'node_modules'));
  return folder;
}

export class AdoptedApp {
  url = '';
  readonly namespace: { readonly env: string; readonly app: string; readonly namespace: string };

  constructor(
    private readonly fixture: AdoptionFixture,
    readonly name: string,
    private readonly folder: string = copyExample(fixture.packed, name),
  ) {
    this.namespace = { env: 'dev', app: name, namespace: 'env' };
  }

  path(name: string): string {
    return join(this.folder, name);
  }

  writeEnvFile(values: Readonly<Record<string, string>>, file = '.env'): void {
    const lines = Object.entries(values).map(([name, value]) => `${name}=${value}\n`);
    writeFileSync(this.path(file), lines.join(''));
  }

  /** It inherits only the PATH: the variables of Vitest would disable the preload. */
  start(words: readonly string[], variables: NodeJS.ProcessEnv = {}): Command {
    return new Command(words, this.folder, {
      PATH: `${dirname(process.execPath)}:${process.env['PATH']}`,
      HOME: this.folder,
      XDG_CACHE_HOME: this.path('cache'),
      NO_COLOR: '1',
      npm_config_update_notifier: 'false',
      CONCLAVE_URL: this.url,
      ...variables,
    });
  }

  preloaded(line: string, variables?: NodeJS.ProcessEnv): Command {
    return this.start(['node', ...preload, ...line.split(' ')], variables);
  }

  /** A command of the administrator. */
  conclave(line: string): Command {
    return this.administer(['node', this.fixture.member.program, ...line.split(' ')]);
  }

  administer(words: readonly string[]): Command {
    return this.start(words, { CONCLAVE_URL: undefined, ...this.fixture.administratorVariables });
  }

  migrate(): Promise<Command> {
    return this.preloaded('node_modules/typeorm/cli.js migration:run -d dist/data-source.js').exits(0);
  }

  async set(values: Readonly<Record<string, string>>): Promise<void> {
    await this.fixture.center.editDraft(this.namespace, { set: values });
  }

  async release(values: Readonly<Record<string, string>>): Promise<void> {
    await this.set(values);
    const documents = [{ app: this.name, namespace: 'env' }];
    await this.fixture.center.release({
      env: 'dev',
      documents,
      preflight: { override: 'tests the instance' },
    });
  }

  instances(): Promise<readonly Instance[]> {
    return this.fixture.center.instances('dev', this.name);
  }

  /** Waits until the instances read the namespace and have these states, in any order. */
  async reports(...states: readonly NonNullable<Instance['state']>[]): Promise<void> {
    const stateOf = ({ state, namespaces }: Instance) => (namespaces.length > 0 ? state : 'starting');
    const current = async () => (await this.instances()).map(stateOf).sort();
    await expect.poll(current, { interval: 200 }).toEqual([...states].sort());
  }
}

export interface Session {
  /** The secret that signed the token. */
  readonly secret: string | undefined;
  /** The status of a request with the token. */
  readonly status: number;
}

/** Gets a token from the example, and uses it. */
export async function session(url: string): Promise<Session> {
  const { token } = (await (await fetch(`${url}/tokens`, { method: 'POST' })).json()) as { token: string };
  const response = await fetch(`${url}/notes`, { headers: { authorization: `Bearer ${token}` } });
  await response.arrayBuffer();
  const [header, payload, signature] = token.split('.');
  const secret = [firstSecret, secondSecret].find(
    (key) => createHmac('sha256', key).update(`${header}.${payload}`).digest('base64url') === signature,
  );
  return { secret, status: response.status };
}
