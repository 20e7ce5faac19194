import { type Rollout } from '@conclave/center-api';
import { until } from '../production/until.js';
import { type RolloutVariable } from './app/variables.js';
import { baselineMs, sightingsOf } from './checks/exposure.js';
import { type DirectRelease, type RolloutAttempt, type ValueChange } from './history.js';
import { type Launcher } from './plan.js';
import { type RolloutKind, type RolloutValue, rolloutValues } from './rollout-values.js';
import { type World } from './world/world.js';

type BegunChange = Omit<ValueChange, 'endedAt' | 'settledAt' | 'current'>;

/** Enough for the signal `slow`, which ignores 16 s. Wrong and harmless values get the same bake. */
const directBakeSeconds = 30;

/** Rolls a value out, and leaves the fleet on a harmless release and the draft empty, whatever the result. */
export async function rollOut(world: World, kind: RolloutKind, launcher: Launcher): Promise<RolloutAttempt> {
  const { operator } = world;
  const change = await begin(world, kind);
  const id = await operator.startRollout(change.key, change.value);
  if (change.during === 'deployment') await replacePods(world, launcher);
  const reported = await (change.during === 'database outage'
    ? resultWithoutDatabase(world, id)
    : operator.rolloutResult(id));
  const endedAt = Date.now();

  if (reported.state !== 'promoted') await operator.withdrawRollout(reported);
  const attempt = { ...(await finish(world, change)), endedAt, reported };
  world.history.rollouts.push(attempt);
  return attempt;
}

/**
 * Releases a value to all pods, and leaves them on a harmless release. Every harmless value meets a deployment. None
 * meets a database outage, which a direct release cannot distinguish from harm.
 */
export async function releaseDirectly(
  world: World,
  kind: RolloutKind,
  launcher: Launcher,
): Promise<DirectRelease> {
  const { operator, history } = world;
  await untilSound(world);
  const begun = await begin(world, kind);
  const change = { ...begun, during: begun.isHarmless ? ('deployment' as const) : undefined };
  const [{ status, output }] = await Promise.all([
    operator.release({ [change.key]: change.value }, { isCancelled: false, bakeSeconds: directBakeSeconds }),
    change.isHarmless && replacePods(world, launcher),
  ]);
  const reported = await operator.verdict();

  const release = {
    ...(await finish(world, change)),
    endedAt: reported.concludedAt!,
    status,
    output,
    reported,
  };
  history.directReleases.push(release);
  return release;
}

/** Pods whose requests have only just recovered were not sound, and roll nothing back. */
function untilSound({ history }: World): Promise<void> {
  const { exchanges, rollouts, directReleases, databaseOutages } = history;
  const wrong = [...rollouts, ...directReleases].filter(({ isHarmless }) => !isHarmless);
  const recoveredAt = Math.max(
    exchanges[0].startedAt,
    ...wrong.map(({ settledAt }) => settledAt),
    ...databaseOutages.map(({ to }) => to),
  );
  return until('undisturbed traffic', () => exchanges.at(-1)!.startedAt > recoveredAt + baselineMs);
}

async function begin(world: World, kind: RolloutKind): Promise<BegunChange> {
  const previous = await servedValue(world, rolloutValues[kind].key);
  const change = changeOf(world, rolloutValues[kind], previous);
  return { ...change, previous, isHarmless: kind.startsWith('good'), startedAt: Date.now() };
}

/** Rolls back a wrong value that is still current, and waits until every pod serves the current one. */
async function finish(world: World, change: BegunChange): Promise<Omit<ValueChange, 'endedAt'>> {
  const { key, previous, isHarmless } = change;
  const current = await world.operator.current(key);
  const mustRepair = !isHarmless && current !== previous;
  if (mustRepair) await world.operator.rollBack();
  await untilServed(world, { key, value: mustRepair ? previous : current });
  return { ...change, current, settledAt: Date.now() };
}

/** Between steps, all pods run the current release. */
async function servedValue({ history }: World, key: RolloutVariable): Promise<string> {
  const earlier = history.exchanges.length;
  const value = (): string | undefined => sightingsOf(history.exchanges.slice(earlier), key).at(0)?.value;
  await until(`a pod to respond with ${key}`, () => value() !== undefined);
  return value()!;
}

/** In a later round, a harmless value can be current already. The first value is then a harmless change. */
function changeOf({ firstVariables }: World, change: RolloutValue, previous: string): RolloutValue {
  const first = firstVariables[change.key];
  const value = change.key === 'TRANSLATOR_URL' ? new URL(change.value, first).href : change.value;
  return { ...change, value: value === previous ? first : value };
}

async function replacePods({ fleet }: World, launcher: Launcher): Promise<void> {
  for (const old of fleet.desired) {
    await fleet.add({ ...old.spec, launcher });
    await old.stop();
  }
}

/** The outage begins after the rollout, so the canary looks worse than its own past. */
async function resultWithoutDatabase({ database, history, operator }: World, id: string): Promise<Rollout> {
  const outage = { from: Date.now(), to: Infinity };
  history.databaseOutages.push(outage);
  database.disconnect();
  try {
    return await operator.rolloutResult(id);
  } finally {
    database.reconnect();
    outage.to = Date.now();
  }
}

function untilServed({ fleet, history }: World, { key, value }: RolloutValue): Promise<void> {
  const earlier = history.exchanges.length;
  return until(`every pod to serve with ${key}=${value}`, () => {
    const sightings = sightingsOf(history.exchanges.slice(earlier), key);
    return fleet.desired.every(({ name }) => sightings.findLast(({ pod }) => pod === name)?.value === value);
  });
}
