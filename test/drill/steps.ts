import { isDeepStrictEqual } from 'node:util';
import { until } from '../production/until.js';
import { type Change, type Readings } from './history.js';
import { type Step, type StepKind } from './plan.js';
import { isRolloutKind, isValueKind, rolloutKindOf, type ValueKind } from './rollout-values.js';
import { describeDirectRelease, describeRollout } from './value-report.js';
import { releaseDirectly, rollOut } from './value-steps.js';
import { type ReleaseOptions } from './world/operator.js';
import { type Pod, type PodSpec } from './world/pod.js';
import { type World } from './world/world.js';

export const initialPods: readonly Omit<PodSpec, 'launcher'>[] = [
  { role: 'worker', warmsUp: false },
  { role: 'worker', warmsUp: true },
  { role: 'web', warmsUp: false },
];

const actions: Readonly<Record<Exclude<StepKind, ValueKind>, (world: World, step: Step) => Promise<void>>> = {
  deploy,
  scale,
  kill,
  'good-topic': (world, step) => release(world, topic('good', step), step),
  'wrong-topic': (world, step) => release(world, topic('wrong', step), step),
  'hanging-topic': (world, step) => releaseHanging(world, topic('wrong', step), step),
  'crashing-topic': releaseCrashing,
  'good-address': (world, step) => release(world, address(world, 'good', step), step),
  'wrong-address': releaseWrongAddress,
  'hanging-address': (world, step) => releaseHanging(world, address(world, 'wrong', step), step),
};

/** @returns (resolves) a description of the result, for one of the application's own values. */
export async function act(world: World, step: Step): Promise<string | void> {
  const { kind, launcher } = step;
  if (!isValueKind(kind)) return actions[kind](world, step);
  return isRolloutKind(kind)
    ? describeRollout(world.history, await rollOut(world, kind, launcher))
    : describeDirectRelease(world.history, await releaseDirectly(world, rolloutKindOf(kind), launcher));
}

/** For conditions that send requests. */
const slowly = { intervalMs: 400 };

/** Waits until the fleet has recovered, so that the effects of one step are not attributed to the next. */
export async function settle(world: World): Promise<void> {
  const { fleet, operator, history } = world;
  await untilServed(world);
  await until('a leader', async () => (await leadingPod(world)) !== undefined, slowly);
  // Every earlier request can be queued before a killed process's place in the lock's queue.
  const earlier = history.exchanges.length;
  const payments = (): number =>
    history.exchanges
      .slice(earlier)
      .filter(({ path, status }) => path.startsWith('/payments') && status === 201).length;
  await until('the lock to change hands', () => payments() > 3);
  await until(
    'the config center to list only the running pods, as up to date',
    async () => {
      const instances = await operator.instances();
      return (
        instances.length === fleet.desired.length && instances.every(({ state }) => state === 'up-to-date')
      );
    },
    slowly,
  );
}

function untilServed({ fleet, settings }: World): Promise<void> {
  return until(
    'every pod to serve with the current release',
    async () => {
      const readings = await Promise.all(fleet.desired.map((pod) => pod.readings()));
      return readings.every((each) => isDeepStrictEqual(each?.broker, settings));
    },
    slowly,
  );
}

async function leadingPod({ fleet, leader }: World): Promise<Pod | undefined> {
  const process = await leader();
  return fleet.desired.find(({ name }) => process?.startsWith(`${name}/`));
}

async function deploy(world: World, step: Step): Promise<void> {
  for (const [index, old] of world.fleet.desired.entries()) {
    const start = (): Promise<void> => world.fleet.add({ ...old.spec, launcher: step.launcher });
    const releaseAt = index === step.target ? step.releaseAt : undefined;
    await (releaseAt === 'start' ? releaseDuring(world, step, 'connect', start) : start());
    await (releaseAt === 'stop' ? releaseDuring(world, step, 'flush', () => old.stop()) : old.stop());
  }
}

/** Alternates between three and four pods. */
function scale(world: World, step: Step): Promise<void> {
  const { fleet } = world;
  const worker = fleet.desired.filter(({ spec }) => spec.role === 'worker')[step.target % 2];
  return fleet.desired.length > initialPods.length
    ? releaseDuring(world, step, 'flush', () => worker.stop())
    : releaseDuring(world, step, 'connect', () => fleet.add({ ...worker.spec, launcher: step.launcher }));
}

function kill({ fleet }: World, { target }: Step): Promise<void> {
  return fleet.killAndReplace(fleet.desired[target]);
}

/** Releases a harmless value while the action's pod is in the hook that sends this command to the broker. */
async function releaseDuring(
  world: World,
  step: Step,
  command: 'connect' | 'flush',
  action: () => Promise<void>,
): Promise<void> {
  const { fleet, broker } = world;
  const pods = fleet.desired;
  // The limit allows for three failed health checks. It is needed because the release may wait for the pod.
  const gate = broker.hold(command, 8_000 + fleet.startMs);
  const releaseInHook = async (): Promise<void> => {
    await until(`a pod to ${command}`, () => gate.hasBeenReached);
    await release(world, topic('good', step), step, pods);
  };
  await Promise.all([action(), releaseInHook().finally(gate.open)]);
}

/** The connection hangs before it fails, long enough for the next pod to restart if it is wrongly allowed to. */
async function releaseWrongAddress(world: World, step: Step): Promise<void> {
  const gate = world.broker.hold('connect', 12_000 + 2 * world.fleet.startMs);
  await release(world, address(world, 'wrong', step), step).finally(gate.open);
}

/** The broker responds only after the verdict, so that nothing but the deadline can end the release. */
async function releaseHanging(world: World, change: Change, { isCancelled }: Step): Promise<void> {
  const isLive = change.key === 'TOPIC';
  const gate = world.broker.hold(isLive ? 'subscribe' : 'connect', 600_000);
  const timeoutSeconds = isLive ? 5 : 8 + Math.ceil(world.fleet.startMs / 1_000);
  await release(world, change, { isCancelled, timeoutSeconds }).finally(gate.open);
}

async function releaseCrashing(world: World, step: Step): Promise<void> {
  const outage = { from: Date.now(), to: Infinity };
  world.history.outages.push(outage);
  await release(world, topic(`crashing-${step.crash}`, step), step);
  await untilServed(world);
  outage.to = Date.now();
}

async function release(
  world: World,
  change: Change,
  options: ReleaseOptions,
  pods = world.fleet.desired,
): Promise<void> {
  const { operator, history, settings } = world;
  const { key, value, isHarmless } = change;
  const changed = { ...settings, [key]: value };
  const { status, output } = await operator.release(changed, options);
  const endedAt = Date.now();
  const readings = isHarmless && status === 0 ? await readingsOf(pods) : {};
  const current = await operator.current(key);
  history.releases.push({ ...change, previous: settings[key], endedAt, status, output, current, readings });
  if (current !== value) return;
  if (isHarmless) return void (world.settings = changed);
  // Record the damage before repairing it. Pods in a crash loop never serve.
  if (!value.startsWith('crashing')) await readingsOf(pods);
  await operator.rollBack();
}

async function readingsOf(pods: readonly Pod[]): Promise<Record<string, Readings>> {
  const result: Record<string, Readings> = {};
  for (const pod of pods.filter(({ sent }) => sent === undefined)) {
    const readings = await pod.readings();
    if (readings !== undefined) result[pod.name] = readings;
  }
  return result;
}

function topic(quality: 'good' | 'wrong' | `crashing-${Step['crash']}`, { number }: Step): Change {
  return { key: 'TOPIC', value: `${quality}-${number}`, isHarmless: quality === 'good' };
}

function address({ settings }: World, quality: 'good' | 'wrong', { number }: Step): Change {
  const value = new URL(`/${quality}-${number}`, settings.BROKER_URL).href;
  return { key: 'BROKER_URL', value, isHarmless: quality === 'good' };
}
