import { CenterClient, type Instance } from '@conclave/center-api';
import { createClient } from '@conclave/client';
import { instancesPrefix } from '@conclave/config-model';
import { execFileSync } from 'node:child_process';
import { createHmac } from 'node:crypto';
import { cpSync, mkdirSync, readdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import ts from 'typescript';
import { expect, onTestFinished } from 'vitest';
import { MemberProcess, repositoryRoot } from '../../members/member-process.js';
import { programs } from './adoption-programs.js';
import { Command } from './command.js';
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
    install: (packed: PackedPackages) => void = installExample,
    node: string = process.execPath,
  ): Promise<AdoptionFixture> {
    const packed = PackedPackages.create();
    install(packed);
    const member = await MemberProcess.create('conclave', { flags: ['--bcrypt-cost=4'] });
    member.program = join(packed.folder('server'), 'bin/conclave');
    member.node = node;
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
    await adopted.conclave(`config import .env --app ${app} --create --secret JWT_SECRET`).exits(0);
    await adopted.conclave(`config release ${app}/env`).exits(0);
    const { stdout } = await adopted.conclave(`tokens create ${app} --url --namespaces env`).exits(0);
    adopted.url = stdout.trim();
    rmSync(adopted.path('.env'));
    return adopted;
  }

  /** The result lists the reports that the app has had at any revision since this call. */
  async recordReports(app: string): Promise<() => Promise<string[]>> {
    const auth = { username: 'root', password: rootPassword };
    const client = createClient({ endpoints: [this.member.address], auth });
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
  const compilerOptions = {
    module: ts.ModuleKind.CommonJS,
    target: ts.ScriptTarget.ES2023,
    experimentalDecorators: true,
    emitDecoratorMetadata: true,
  };
  const sources = readdirSync(join(folder, 'src'), { recursive: true, encoding: 'utf8' });
  for (const path of sources.filter((name) => name.endsWith('.ts'))) {
    const target = join(folder, 'dist', path.replace(/ts$/, 'js'));
    mkdirSync(dirname(target), { recursive: true });
    writeFileSync(target, ts.transpile(readFileSync(join(folder, 'src', path), 'utf8'), compilerOptions));
  }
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
      PATH: `${dirname(this.fixture.member.node)}:${process.env['PATH']}`,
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
    const { address, url } = this.fixture.member;
    return this.start(words, {
      CONCLAVE_URL: undefined,
      CONCLAVE_ENDPOINTS: address,
      CONCLAVE_CENTER_URL: url,
      CONCLAVE_USER: `root:${rootPassword}`,
    });
  }

  migrate(): Promise<Command> {
    return this.preloaded('node_modules/typeorm/cli.js migration:run -d dist/data-source.js').exits(0);
  }

  async set(values: Readonly<Record<string, string>>): Promise<void> {
    await this.fixture.center.editDraft(this.namespace, { set: values });
  }

  async release(values: Readonly<Record<string, string>>): Promise<void> {
    await this.set(values);
    await this.fixture.center.release({ env: 'dev', documents: [{ app: this.name, namespace: 'env' }] });
  }

  instances(): Promise<readonly Instance[]> {
    return this.fixture.center.instances('dev', this.name);
  }

  /** Waits until the instances read the namespace and have these states, in any order. */
  async reports(...states: readonly NonNullable<Instance['state']>[]): Promise<void> {
    const stateOf = ({ state, namespaces }: Instance) => (namespaces.length > 0 ? state : 'starting');
    await expect.poll(async () => (await this.instances()).map(stateOf).sort()).toEqual([...states].sort());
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
