import { CenterClient, type NamespaceName } from '@conclave/center-api';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, type TestContext, vi } from 'vitest';
import { freePorts, MemberProcess } from '../../members/member-process.js';
import { runCommand } from '../server/command.js';
import { LockProcess, type LockSetting } from './lock-process.js';

/** Crashes at its start for the mode `bad`, and otherwise runs until stdin closes. */
export const service = 'echo "start $APP_MODE"; [ "$APP_MODE" != bad ] || exit 9; read x; exit 6';
export const restarting = '--prefix APP --restart --settle 1s';

const root = { name: 'root', password: 'a long root password' };

/** A member with authentication enabled, and the app `shop` with a default app token. */
export class RunFixture {
  readonly folder = mkdtempSync(join(tmpdir(), 'conclave-run-'));

  private constructor(
    readonly member: MemberProcess,
    readonly center: CenterClient,
    readonly credentials: Readonly<Record<string, string>>,
  ) {}

  static async start(): Promise<RunFixture> {
    const member = await MemberProcess.create('conclave', { flags: ['--bcrypt-cost=4'] });
    await member.startWithCenter();
    const options = { url: member.url, author: { kind: 'program', name: 'test' } } as const;
    const open = new CenterClient(options);
    await open.createEnv({ name: 'dev' });
    await open.createApp({ name: 'shop' });
    await open.createAdministrator({ password: root.password });
    const center = new CenterClient({ ...options, user: root });
    await center.enableAuthentication();
    const { token } = await center.createAppToken({ app: 'shop', env: 'dev', rights: [] });
    const { value } = await center.secrets.revealAppKey({ app: 'shop', env: 'dev' });
    return new RunFixture(member, center, { CONCLAVE_TOKEN: token, CONCLAVE_SECRET_KEY: value });
  }

  async namespace(name: string, content: string, format: 'yaml' | 'text' = 'yaml'): Promise<Namespace> {
    await this.center.createNamespace('shop', { name, format });
    const namespace = new Namespace(this.center, { env: 'dev', app: 'shop', namespace: name });
    await namespace.release(content);
    return namespace;
  }

  /** @param flags a string is split at spaces. Each test has its own cache. */
  run(
    test: TestContext,
    flags: string | readonly string[],
    command: string | readonly string[],
    setting: LockSetting = {},
  ): LockProcess {
    const environment = {
      CONCLAVE_ENDPOINTS: this.member.address,
      XDG_CACHE_HOME: join(this.folder, `cache-${test.task.id}`),
      ...this.credentials,
      ...setting.environment,
    };
    return new LockProcess(test, flags, command, { subcommand: 'run', ...setting, environment });
  }

  /** A token like those of early releases, which cannot take locks. */
  async tokenWithoutScope(): Promise<string> {
    const { name, token } = await this.center.createAppToken({ app: 'shop', env: 'dev', rights: [] });
    const connection = [`--endpoints=${this.member.address}`, `--user=${root.name}:${root.password}`];
    const words = ['role', 'revoke-permission', name, '--prefix', '/conclave/scopes/dev/shop/'];
    const { code, stderr } = await runCommand(process.execPath, [
      this.member.program,
      ...words,
      ...connection,
    ]);
    expect(code, stderr).toBe(0);
    return token;
  }

  /** The flags for a start while no member is reachable. */
  async outage(): Promise<string[]> {
    const [port] = await freePorts(1);
    return [`--endpoints=127.0.0.1:${port}`, '--start-timeout=50ms'];
  }

  /** Returns a function that resumes the store. */
  pauseStore(): () => void {
    process.kill(this.member.pid, 'SIGSTOP');
    return () => void process.kill(this.member.pid, 'SIGCONT');
  }

  async stopStore(): Promise<void> {
    await this.member.stop();
  }

  async end(): Promise<void> {
    await this.member.remove();
    rmSync(this.folder, { recursive: true, force: true });
  }
}

export class Namespace {
  constructor(
    private readonly center: CenterClient,
    readonly name: NamespaceName,
  ) {}

  get selection(): { env: string; documents: { app: string; namespace: string }[] } {
    const { env, app, namespace } = this.name;
    return { env, documents: [{ app, namespace }] };
  }

  async draft(content: string): Promise<void> {
    const { draft } = await this.center.namespace(this.name);
    await this.center.saveDraft(this.name, { content, seen: draft?.revision ?? '0' });
  }

  /** Without content, releases the draft. */
  async release(content?: string): Promise<void> {
    if (content !== undefined) await this.draft(content);
    await this.center.release({ ...this.selection, preflight: { override: 'tests the instance' } });
  }

  /** The preflight result of the draft, as JSON. */
  async preflight(): Promise<string> {
    return JSON.stringify((await this.center.release({ ...this.selection, dryRun: true })).preflight);
  }

  async reports(counts: { applied?: number; pending?: number; rejected?: number }): Promise<void> {
    await vi.waitFor(async () => expect(await this.center.progress(this.name)).toMatchObject(counts));
  }
}
