import { randomBytes } from 'node:crypto';
import { appendFileSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type NamespaceName, type ReleaseOutcome, type SavedSecrets } from '@conclave/center-api';
import { type ConclaveClient, type ConfigOptions, type DocumentView } from '@conclave/client';
import { fakeConclave } from '@conclave/client/testing';
import { encodePolicyRow, policyKey } from '../catalogue/env-policy-row.js';
import { AppKeyService } from '../editing/secret/app-key.service.js';
import { DataKeyService } from '../editing/secret/data-key.service.js';
import { SecretService } from '../editing/secret/secret.service.js';
import { allowingCleartext } from './allowing-cleartext.js';
import { openTestCenter, person, type TestCenter, type TestCenterOptions } from './test-center.js';

export const root = person('root');
export const billing = { env: 'prod', app: 'shop', namespace: 'billing' };
export const shared = { env: 'prod', app: 'shop', namespace: 'shared' };
export const pay = { env: 'prod', app: 'pay', namespace: 'main' };

export interface RunningInstance {
  readonly views: readonly DocumentView[];
  readonly client: ConclaveClient;
  /** The newest value at a path. */
  value(path: string): unknown;
}

/** A center with a keyring, two environments, two apps and a public namespace, and real SDK instances. */
export class SecretWorld {
  readonly conclave = fakeConclave();
  readonly client = this.conclave.client();
  readonly folder = mkdtempSync(join(tmpdir(), 'conclave-keyring-'));
  readonly keyring = join(this.folder, 'master.keys');
  center!: TestCenter;
  private time: Pick<TestCenterOptions, 'clock' | 'wall'> = { wall: () => 1_800_000_000_000 };
  private readonly closers: { close(): Promise<void> }[] = [];

  /** The center's jobs run in real time, so `prod` has no automatic rollback, which would race with the test. */
  static async open(): Promise<SecretWorld> {
    const world = await SecretWorld.fill(new SecretWorld());
    await world.client.kv.put(policyKey('prod'), encodePolicyRow({ rollbackOptOut: true }));
    return world;
  }

  /** The center's jobs and wall clock follow `conclave.advance`. */
  static openWithFakeTime(): Promise<SecretWorld> {
    const world = new SecretWorld();
    const { clock } = world.conclave;
    world.time = { clock, wall: () => clock.wall() };
    return SecretWorld.fill(world);
  }

  private static async fill(world: SecretWorld): Promise<SecretWorld> {
    world.addMasterKey();
    const { catalogue } = (world.center = await world.openCenter(world.keyring));
    for (const name of ['dev', 'prod']) await catalogue.createEnv(root, { name });
    for (const name of ['shop', 'pay']) await catalogue.createApp(root, { name });
    for (const { app, namespace } of [billing, shared, pay])
      await catalogue.createNamespace(root, app, { name: namespace, isPublic: namespace === 'shared' });
    return world;
  }

  get secrets(): SecretService {
    return this.center.app.get(SecretService);
  }

  get appKeys(): AppKeyService {
    return this.center.app.get(AppKeyService);
  }

  get dataKeys(): DataKeyService {
    return this.center.app.get(DataKeyService);
  }

  async openCenter(file: string | undefined, { hasRoutes = false } = {}): Promise<TestCenter> {
    const keyring = file === undefined ? undefined : { file };
    const center = await openTestCenter(this.client, { ...this.time, keyring, hasRoutes });
    this.closers.push(center);
    return center;
  }

  addMasterKey(file = this.keyring): string {
    const line = `${randomBytes(32).toString('base64')}\n`;
    appendFileSync(file, line);
    return line;
  }

  set(id: NamespaceName, path: string, value?: string): Promise<SavedSecrets> {
    return this.secrets.set(root, id, { secrets: [{ path, value }] });
  }

  async save(id: NamespaceName, content: string, bases?: readonly string[]): Promise<void> {
    const seen = (await this.center.drafts.read(root, id)).draft?.revision ?? '0';
    await allowingCleartext((choices) =>
      this.center.drafts.save(root, id, { content, seen, extends: bases, ...choices }),
    );
  }

  async release(id: NamespaceName, allowMissingKeys?: string): Promise<ReleaseOutcome> {
    const outcome = await this.center.releases.release(root, {
      env: id.env,
      documents: [id],
      allowMissingKeys,
    });
    await this.conclave.advance('2s');
    return outcome;
  }

  async content(id: NamespaceName): Promise<string> {
    const { draft, current } = await this.center.drafts.read(root, id);
    return (draft ?? current)?.content ?? '';
  }

  async reveal(id: NamespaceName, path: string, from?: string): Promise<string> {
    return (await this.secrets.reveal(root, id, { path, from })).value;
  }

  async keyOf(app: string): Promise<string> {
    return (await this.appKeys.reveal(root, { env: 'prod', app })).value;
  }

  /** Starts an instance in `prod` that reads one namespace. */
  async instance(app: string, namespace: string, options: Partial<ConfigOptions>): Promise<RunningInstance> {
    const instanceId = `pod-${this.closers.length}`;
    const config = {
      app,
      env: 'prod',
      instanceId,
      cache: false,
      report: true,
      build: 'test',
      environment: {},
      ...options,
    } as const;
    const client = this.conclave.client({ config });
    this.closers.push(client);
    const views: DocumentView[] = [];
    client.config.document$(namespace).subscribe((view) => views.push(view));
    await this.conclave.advance('2s');
    return { client, views, value: (path) => views.at(-1)?.values.get(path) };
  }

  /** All keys and values below a prefix. */
  async stored(prefix = '/'): Promise<string> {
    const { entries } = await this.client.kv.range(prefix, { prefix: true });
    return entries.map(({ key, text }) => `${key} ${text}`).join('\n');
  }

  async close(): Promise<void> {
    for (const closer of this.closers.reverse()) await closer.close();
    await this.client.close();
    rmSync(this.folder, { recursive: true, force: true });
  }
}
