import { type CenterClient, type NamespaceName } from '@conclave/center-api';
import { join } from 'node:path';
import { expect, type TestContext, vi } from 'vitest';
import { password } from '../../behavior/behavior-fixture.js';
import { SecuredFixture } from '../../behavior/secured-fixture.js';
import { freePorts } from '../../members/member-process.js';
import { LockProcess, type LockSetting } from './lock-process.js';

/** Crashes at its start for the mode `bad`, and otherwise runs until stdin closes. */
export const service = 'echo "start $APP_MODE"; [ "$APP_MODE" != bad ] || exit 9; read x; exit 6';
export const restarting = '--prefix APP --restart --settle 1s';
/** Several tests poll the center at once. */
export const interval = 200;

/** A member with authentication enabled, and the app `shop` with a default app token. */
export class RunFixture {
  readonly member: SecuredFixture['member'];
  readonly center: CenterClient;
  readonly folder: string;

  private constructor(
    readonly store: SecuredFixture,
    readonly credentials: Readonly<Record<string, string>>,
  ) {
    this.member = store.member;
    this.center = store.root;
    this.folder = store.folder();
  }

  static async start(): Promise<RunFixture> {
    const store = new SecuredFixture();
    await store.start();
    await store.root.createApp({ name: 'shop' });
    const { token, appKey } = await store.deploy('dev', 'shop');
    return new RunFixture(store, { CONCLAVE_TOKEN: token, CONCLAVE_SECRET_KEY: appKey });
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
    await this.store.run(
      `role revoke-permission ${name} --prefix /conclave/scopes/dev/shop/ --user root:${password}`,
    );
    return token;
  }

  /** The flags for a start that caches its configuration, and for a later one that reaches none of its endpoints. */
  async outage(): Promise<{ readonly before: string; readonly during: readonly string[] }> {
    const [port] = await freePorts(1);
    const stopped = `127.0.0.1:${port}`;
    return {
      before: `--endpoints=${this.member.address},${stopped}`,
      during: [`--endpoints=${stopped}`, '--start-timeout=50ms'],
    };
  }

  end(): Promise<void> {
    return this.store.end();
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
    await vi.waitFor(async () => expect(await this.center.progress(this.name)).toMatchObject(counts), {
      interval,
    });
  }
}
