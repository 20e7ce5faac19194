import { type ChildProcess, fork } from 'node:child_process';
import { once, setMaxListeners } from 'node:events';
import { setTimeout as delay } from 'node:timers/promises';
import { CenterClient, type ReleasePolicy } from '@conclave/center-api';
import { type ConfigValue } from '@conclave/config-model';
import { until } from '../../../production/until.js';
import { type CenterFixture } from '../center-fixture.js';

/** The environment of these examples. */
export const liveEnv = 'live';

type Values = Readonly<Record<string, ConfigValue>>;

interface Example {
  readonly set: Values;
  readonly comment: string;
  /** Without one, it is a rollout. */
  readonly policy?: ReleasePolicy;
}

const instancesPerApp = 2;
const pastMs = 15_000;
const bakeMs = 15_000;
const first: Values = {
  'payments.url': 'https://pay.example.com/v1',
  'payments.timeoutMs': 1_000,
  'db.poolSize': 10,
  port: 80,
};
const harmless = { set: { 'payments.timeoutMs': 2_500 }, comment: 'Wait longer for the provider' };
const harmful = { set: { 'payments.url': 'https://pay.exmaple.com/v2' }, comment: 'Move to the new API' };

/** By app: a working, an untested, a failed and a rolled-back release, and a running and an aborted rollout. */
const examples: Readonly<Record<string, Example>> = {
  checkout: { ...harmless, policy: { rollBack: true, bakeMs } },
  reports: { set: { 'db.poolSize': 25 }, comment: 'More connections', policy: { rollBack: true } },
  invoices: { ...harmful, policy: { bakeMs } },
  orders: { ...harmful, policy: { rollBack: true } },
  wallet: harmless,
  refunds: harmful,
};

/** Releases each example to instances that serve requests, and waits for the results. They run until `signal` aborts. */
export async function fillReleases(fixture: CenterFixture, signal: AbortSignal): Promise<void> {
  setMaxListeners(instancesPerApp * Object.keys(examples).length, signal);
  const center = new CenterClient({ url: fixture.url, author: { kind: 'person', name: 'Li' } });
  await center.createEnv({ name: liveEnv, isProduction: true });
  // One example shows a failed release that stays current.
  await center.changeEnvPolicy(liveEnv, { rollbackOnFailure: false });
  for (const app of Object.keys(examples)) {
    await center.createApp({ name: app });
    await center.createNamespace(app, { name: 'main' });
    await edit(center, app, first);
    await center.release({ env: liveEnv, documents: [{ app, namespace: 'main' }], comment: 'First values' });
    const numbers = Array.from({ length: instancesPerApp }, (_, at) => at + 1);
    await Promise.all(numbers.map((number) => once(startInstance(fixture, app, number, signal), 'message')));
  }
  await delay(pastMs);
  await Promise.all(Object.entries(examples).map(([app, example]) => release(center, app, example)));
  // For the review page: one draft that passes preflight, and one that does not.
  await edit(center, 'checkout', { 'payments.url': 'https://pay.example.com/v2' });
  await edit(center, 'reports', { 'payments.timeoutMs': '1000', 'db.poolSize': 30, 'payments.retires': 3 });
}

function startInstance(
  { member }: CenterFixture,
  app: string,
  number: number,
  signal: AbortSignal,
): ChildProcess {
  const child = fork(new URL('./example-service.js', import.meta.url), [
    member.address,
    liveEnv,
    app,
    `${app}-${number}`,
  ]);
  signal.addEventListener('abort', () => child.kill('SIGKILL'));
  return child;
}

async function edit(center: CenterClient, app: string, set: Values): Promise<void> {
  await center.editDraft({ env: liveEnv, app, namespace: 'main' }, { set });
}

async function release(center: CenterClient, app: string, { set, comment, policy }: Example): Promise<void> {
  await edit(center, app, set);
  const request = { env: liveEnv, documents: [{ app, namespace: 'main' }], comment };
  if (policy === undefined) {
    const rollout = await center.rollouts.start({
      ...request,
      plan: { steps: ['1', '100%'], bakeMs: 1_800_000 },
    });
    return untilConcluded(app, async () => {
      const { endedAt, bakedMs } = await center.rollouts.get(rollout);
      return endedAt !== undefined || bakedMs >= bakeMs;
    });
  }
  await center.release({ ...request, policy });
  return untilConcluded(app, async () => {
    const verdict = await center.verdict({ env: liveEnv, app, namespace: 'main' });
    return verdict?.state !== 'pending' && verdict?.recovery !== 'pending';
  });
}

/** The running rollout stores its first bake time after 90 s. */
function untilConcluded(app: string, hasResult: () => Promise<boolean>): Promise<void> {
  return until(`the result of the example of ${app}`, hasResult, { timeoutMs: 150_000, intervalMs: 1_000 });
}
