import { createRequire } from 'node:module';
import { join } from 'node:path';
import {
  type CenterClient,
  type CreateRelease,
  type NamespaceName,
  type Verdict,
} from '@conclave/center-api';
import { type ConclaveClient } from '@conclave/client';
import type * as InternalSdk from '@conclave/client/internal';
import { password } from '../../e2e/cluster/upgrade-center.js';
import { type MemberProcess } from '../../members/member-process.js';
import { loadReleasedSdk, releasedPackages } from '../../members/released-program.js';
import { until } from '../../production/until.js';

export const build = 'golden';

export function mainOf(app: string): NamespaceName {
  return { env: 'prod', app, namespace: 'main' };
}

export function selectionOf(app: string): Pick<CreateRelease, 'env' | 'documents'> {
  const { env, namespace } = mainOf(app);
  return { env, documents: [{ app, namespace }] };
}

/** Runs apps with one namespace, whose key is `mode`, on the SDK of a release. */
export class ReleasedFleet {
  private readonly clients: ConclaveClient[] = [];

  constructor(
    readonly center: CenterClient,
    private readonly member: MemberProcess,
    private readonly commit: string,
  ) {}

  async createApp(app: string): Promise<void> {
    await this.center.createApp({ name: app });
    await this.center.createNamespace(app, { name: 'main' });
    await this.release(app, 'good');
  }

  async release(app: string, mode: string, options: Partial<CreateRelease> = {}): Promise<void> {
    await this.center.editDraft(mainOf(app), { set: { mode } });
    await this.center.release({ ...selectionOf(app), ...options });
  }

  /** Resolves when the center lists the instance. It serves requests and runs jobs whenever the center reads its counts. */
  async start(
    app: string,
    instanceId: string,
    isFailing = (mode: string): boolean => mode === 'bad',
  ): Promise<ConclaveClient> {
    const sdk = loadReleasedSdk(this.commit);
    const { env, namespace } = mainOf(app);
    const work = this.working(() => isFailing(String(client.config.current(namespace)?.tree['mode'])));
    const client: ConclaveClient = sdk.createClient({
      endpoints: [this.member.address],
      auth: { username: 'root', password },
      config: { env, app, instanceId, build, restartOnly: ['port'], cache: false, environment: {}, ...work },
    });
    this.clients.push(client);
    const ref = await client.config.ref(
      sdk.configClass<{ mode: string }>({
        name: 'Settings',
        namespace,
        properties: { mode: { path: 'mode' } },
        validate: ({ mode }) => ({ value: { mode: String(mode) } }),
      }),
    );
    client.config.onChange(ref, () => undefined);
    await until(`the report of ${instanceId}`, async () =>
      (await this.center.instances(env, app)).some(
        ({ instance, namespaces }) => instance === instanceId && namespaces.length > 0,
      ),
    );
    return client;
  }

  async crash(app: string, instanceId: string): Promise<void> {
    const { config } = await this.start(app, instanceId);
    await config.close({ crashed: true });
    await until(`the crash of ${instanceId}`, async () =>
      (await this.center.instances(mainOf(app).env, app, { missing: true })).some(
        ({ instance, missingSince }) => instance === instanceId && missingSince !== undefined,
      ),
    );
  }

  /** Waits for the verdict of the app's second release. */
  untilVerdict(app: string, isMet: (verdict: Verdict) => boolean): Promise<void> {
    return until(`the verdict of ${app}`, async () => {
      const verdict = await this.center.verdict(mainOf(app), '2');
      return verdict !== undefined && isMet(verdict);
    });
  }

  async close(): Promise<void> {
    await Promise.all(this.clients.map((client) => client.close()));
  }

  /** The instances of this process would otherwise share its one counter. */
  private working(isFailing: () => boolean): object {
    const { internal, RequestCounter, requestSourceOf } = createRequire(import.meta.url)(
      join(releasedPackages(this.commit), 'client/dist/internal.cjs'),
    ) as typeof InternalSdk;
    const counter = new RequestCounter();
    const source = requestSourceOf(counter, { monotonic: () => 0 }, build);
    const sample: typeof source.sample = (period) => {
      for (let count = 0; count < 40; count++) {
        counter.responded({ method: 'POST', template: '/pay' }, isFailing() ? 500 : 200, 0, 0);
        counter.finished('job', 'invoices', isFailing(), 0);
      }
      return source.sample(period);
    };
    return { [internal]: { requests: { ...source, sample } } };
  }
}
