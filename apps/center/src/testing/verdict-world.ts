import { type CreateRelease, type Verdict } from '@conclave/center-api';
import { type ConclaveClient, configClass } from '@conclave/client';
import { internal, RequestCounter, requestSourceOf, stepsOf } from '@conclave/client/internal';
import { EnvPolicyService } from '../release/verdict/env-policy.service.js';
import { VerdictService } from '../release/verdict/verdict.service.js';
import { ann, billing, ProcessClock, RolloutWorld } from './rollout-world.js';

const Settings = configClass<{ readonly mode: unknown }>({
  name: 'Settings',
  namespace: 'shop/billing',
  properties: { mode: { default: 'first' } },
  validate: ({ mode }) => (mode === 'invalid' ? { violations: ['mode is invalid'] } : { value: { mode } }),
});

const StartupSettings = configClass<{ readonly mode: unknown }>({
  name: 'StartupSettings',
  namespace: 'shop/billing',
  properties: { mode: { default: 'first', restartOnly: true } },
  validate: ({ mode }) => ({ value: { mode } }),
});

export interface Pod {
  readonly client: ConclaveClient;
  /** Suspend it to kill the process. */
  readonly clock: ProcessClock;
}

export interface PodOptions {
  readonly app?: string;
  readonly build?: string;
  readonly isStarting?: boolean;
  /** It keeps the mode with which it has started. */
  readonly isRestartOnly?: boolean;
  readonly script?: string;
  /** Counts the work of one second. */
  readonly work?: (mode: string, counter: RequestCounter, now: number) => void;
  /** It reports as the preload does before the application has loaded. */
  readonly isPreload?: true;
  /** Default: it throws for a mode that begins with `bad`, and takes 5 s for `slow`. */
  readonly handle?: (mode: string, pod: Pod) => unknown;
}

/** Instances with a change handler for the key `mode` of shop/billing, and releases of that key. */
export class VerdictWorld {
  private constructor(readonly base: RolloutWorld) {}

  static async open(centers = 1): Promise<VerdictWorld> {
    return new VerdictWorld(await RolloutWorld.open(0, centers));
  }

  async start(instanceId: string, options: PodOptions = {}): Promise<Pod> {
    const { app = 'shop', isStarting = false, isPreload, build, script, work, handle = handleMode } = options;
    const { conclave } = this.base;
    const clock = new ProcessClock(conclave.clock);
    const counter = new RequestCounter();
    const config = {
      ...(build !== undefined && { build }),
      app,
      env: 'prod',
      instanceId,
      report: true,
      environment: {},
      start: isStarting ? ({ up: 'manual' } as const) : {},
      [internal]: {
        script,
        ...(isPreload && { role: 'preload' }),
        ...(work && { requests: requestSourceOf(counter, clock, instanceId) }),
      },
    };
    const pod = {
      clock,
      client: conclave.client({
        clock,
        config,
      }),
    };
    const ref = await pod.client.config.ref(options.isRestartOnly === true ? StartupSettings : Settings);
    pod.client.config.onChange(ref, async ({ current }) => void (await handle(String(current.mode), pod)));
    const serve = (): void => {
      work?.(String(ref.value.mode), counter, clock.monotonic());
      clock.setTimer(1_000, serve);
    };
    if (work !== undefined) serve();
    await conclave.advance('500ms');
    return pod;
  }

  /** Like a real process, it responds to no probe once it has been killed. */
  async startMortal(instanceId: string, options?: PodOptions): Promise<Pod> {
    const pod = await this.start(instanceId, options);
    pod.client.config.addHealthCheck(() => !pod.clock.isSuspended || new Promise<boolean>(() => undefined));
    return pod;
  }

  async release(
    mode: string,
    fields: Partial<CreateRelease> = { policy: { rollBack: true } },
  ): Promise<void> {
    const { base } = this;
    await base.edit({ mode }, [billing]);
    await base.whileTimePasses(
      base.any.center.releases.release(ann, { env: 'prod', documents: [billing], ...fields }),
    );
  }

  async enableDefault(): Promise<void> {
    await this.base.any.center.app.get(EnvPolicyService).change(ann, 'prod', { rollbackOnFailure: true });
  }

  async verdictAfter(seconds: number, release?: bigint, caller = ann): Promise<Verdict | undefined> {
    await this.base.conclave.advance(seconds * 1_000);
    return (await this.base.any.center.app.get(VerdictService).read(caller, billing, release)).verdict;
  }

  /** Such as `3 restores 1`, newest first. */
  async history(): Promise<readonly string[]> {
    const releases = await this.base.any.center.history.releases(ann, billing);
    return releases.map(({ release, restores, verdict }) =>
      [release, restores && `restores ${restores}`, verdict].filter(Boolean).join(' '),
    );
  }
}

/** Stops it as a deployment does. */
export async function terminate({ client }: Pod): Promise<void> {
  stepsOf(client)!.signal();
  await client.close();
}

export function crash({ client }: Pod): Promise<void> {
  return client.close({ crashed: true });
}

async function handleMode(mode: string, { clock }: Pod): Promise<void> {
  if (mode.includes('slow')) await new Promise<void>((resolve) => clock.setTimer(5_000, resolve));
  if (mode.startsWith('bad')) throw new RangeError('unusable mode');
}
