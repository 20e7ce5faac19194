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
import { latestRelease, loadReleasedSdk, releasedPackages } from '../../members/released-program.js';
import { until } from '../../production/until.js';

export const build = 'golden';

/** The ID of every instance's script. */
export const script = '0123abcd';

export function mainOf(app: string, env = 'prod'): NamespaceName {
  return { env, app, namespace: 'main' };
}

export function selectionOf(app: string, env = 'prod'): Pick<CreateRelease, 'env' | 'documents'> {
  return { env, documents: [{ app, namespace: mainOf(app).namespace }] };
}

interface Behavior {
  readonly isFailing?: (mode: string) => boolean;
  /** Is called for each request. */
  readonly countOtherWork?: (counter: InternalSdk.RequestCounter, mode: string) => void;
}

/** Runs apps with one namespace, whose key is `mode`, on the SDK of the latest release. */
export class ReleasedFleet {
  private readonly clients: ConclaveClient[] = [];

  constructor(
    readonly center: CenterClient,
    private readonly member: MemberProcess,
    readonly env: string,
  ) {}

  async createApp(app: string): Promise<void> {
    await this.center.createApp({ name: app });
    await this.center.createNamespace(app, { name: 'main' });
    await this.release(app, 'good');
  }

  async release(app: string, mode: string, options: Partial<CreateRelease> = {}): Promise<void> {
    await this.center.editDraft(mainOf(app, this.env), { set: { mode } });
    await this.center.release({ ...selectionOf(app, this.env), ...options });
  }

  /** Resolves when the center lists the instance. It serves requests and runs jobs whenever the center reads its counts. */
  async start(app: string, instanceId: string, behavior: Behavior = {}): Promise<ConclaveClient> {
    const sdk = loadReleasedSdk(latestRelease);
    const { env, namespace } = mainOf(app, this.env);
    const work = this.working(behavior, () => String(client.config.current(namespace)?.tree['mode']));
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
    const client = await this.start(app, instanceId);
    await client.close({ crashed: true });
    await until(`the crash of ${instanceId}`, async () =>
      (await this.center.instances(this.env, app, { missing: true })).some(
        ({ instance, missingSince }) => instance === instanceId && missingSince !== undefined,
      ),
    );
  }

  /** Waits for the verdict of the app's second release. */
  untilVerdict(app: string, isMet: (verdict: Verdict) => boolean): Promise<void> {
    return until(`the verdict of ${app}`, async () => {
      const verdict = await this.center.verdict(mainOf(app, this.env), '2');
      return verdict !== undefined && isMet(verdict);
    });
  }

  async close(): Promise<void> {
    await Promise.all(this.clients.map((client) => client.close()));
  }

  /** The instances of this process would otherwise share its one counter. */
  private working(
    { isFailing = (mode) => mode === 'bad', countOtherWork }: Behavior,
    currentMode: () => string,
  ): object {
    const { internal, RequestCounter, requestSourceOf } = createRequire(import.meta.url)(
      join(releasedPackages(latestRelease), 'client/dist/internal.cjs'),
    ) as typeof InternalSdk;
    const counter = new RequestCounter();
    const source = requestSourceOf(counter, { monotonic: () => 0 }, build);
    const sample: typeof source.sample = (period) => {
      const mode = currentMode();
      for (let count = 0; count < 40; count++) {
        counter.responded({ method: 'POST', template: '/pay' }, isFailing(mode) ? 500 : 200, 0, 0);
        counter.finished('job', 'invoices', isFailing(mode), 0);
        countOtherWork?.(counter, mode);
      }
      return source.sample(period);
    };
    return { [internal]: { requests: { ...source, sample }, script } };
  }
}
