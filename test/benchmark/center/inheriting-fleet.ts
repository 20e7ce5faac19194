import { createHash } from 'node:crypto';
import { type CenterClient } from '@conclave/center-api';
import { type ConclaveClient, op } from '@conclave/client';
import {
  type AppliedRelease,
  encodeInstance,
  formatRef,
  type InstanceHealth,
  instanceKey,
  type NamespaceRef,
} from '@conclave/config-model';
import { type CenterSize, env } from './large-center.js';

export const base = { app: 'platform', namespace: 'base' } as const;
/** These have three namespaces of 200 values, and a history. The other apps have one release of 20 values. */
export const busyApps: readonly string[] = ['app0', 'app1'];

const busyNamespaces = ['main', 'features', 'limits'];
const parallelApps = 10;

/** Apps that all extend one base, and the reports of their instances. */
export class InheritingFleet {
  readonly apps: readonly string[];
  private readonly current = new Map<string, Pick<AppliedRelease, 'release' | 'sha256'>>();

  constructor(
    private readonly center: CenterClient,
    private readonly client: ConclaveClient,
    readonly size: CenterSize,
  ) {
    this.apps = Array.from({ length: size.apps }, (_, at) => `app${at}`);
  }

  /** The base has one release for every five of a busy app, including the newest one. */
  async fill(): Promise<void> {
    const { center, apps, size } = this;
    await center.createEnv({ name: env });
    await center.createApp({ name: base.app });
    await center.createNamespace(base.app, { name: base.namespace, isPublic: true });
    await this.release(base, 50);
    for (let first = 0; first < apps.length; first += parallelApps)
      await Promise.all(apps.slice(first, first + parallelApps).map((app) => this.addApp(app)));
    for (let step = 1; step <= size.releases; step += 1) {
      const namespace = busyNamespaces[step % busyNamespaces.length];
      for (const app of busyApps) await this.release({ app, namespace }, 200);
      if (step % 5 === 0) await this.release(base, 50);
    }
    for (const app of apps) await this.report(app, { state: 'healthy' });
  }

  /** Writes the reports of an app's instances in one revision. The first instance has a local override. */
  async report(app: string, health: InstanceHealth): Promise<void> {
    const bases = new Map([[formatRef(base), this.current.get(formatRef(base))!]]);
    const refs = namespacesOf(app).map((namespace) => formatRef({ app, namespace }));
    const puts = Array.from({ length: this.size.instancesPerApp }, (_, at) => {
      const applied = {
        state: 'applied',
        source: 'live',
        extends: bases,
        ...(at === 0 && { overridden: ['base.key0'] }),
      } as const;
      const namespaces = new Map(refs.map((ref) => [ref, { ...applied, ...this.current.get(ref)! }]));
      const row = {
        sdk: '1',
        labels: {},
        address: `10.0.0.${at}`,
        startedAt: 1,
        build: 'v1',
        health,
        namespaces,
      };
      return op.put(instanceKey({ env, app, instance: `${app}-${at}` }), encodeInstance(row));
    });
    await this.client.kv
      .txn()
      .do(...puts)
      .commit();
  }

  private async addApp(app: string): Promise<void> {
    await this.center.createApp({ name: app });
    for (const namespace of namespacesOf(app)) {
      await this.center.createNamespace(app, { name: namespace });
      await this.release({ app, namespace }, busyApps.includes(app) ? 200 : 20);
    }
  }

  /** Each release changes three values. No two documents are equal, so no cache can share them. */
  private async release(ref: NamespaceRef, values: number): Promise<void> {
    const release = (this.current.get(formatRef(ref))?.release ?? 0n) + 1n;
    const lines = Array.from(
      { length: values },
      (_, key) => `  key${key}: ${ref.app}-${key < 3 ? release : key}.example\n`,
    );
    const content = `${ref.namespace}:\n${lines.join('')}`;
    await this.center.saveDraft(
      { env, ...ref },
      { content, extends: ref === base ? [] : [formatRef(base)], seen: '0' },
    );
    await this.center.release({ env, documents: [ref] });
    this.current.set(formatRef(ref), { release, sha256: createHash('sha256').update(content).digest('hex') });
  }
}

function namespacesOf(app: string): readonly string[] {
  return busyApps.includes(app) ? busyNamespaces : ['main'];
}
