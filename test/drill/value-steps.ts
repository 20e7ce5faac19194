import { type Rollout } from '@conclave/center-api';
import { until } from '../production/until.js';
import { type RolloutVariable } from './app/variables.js';
import { exposureOf, sightingsOf } from './checks/rollouts.js';
import { type History, type RolloutAttempt } from './history.js';
import { type Launcher } from './plan.js';
import { type RolloutKind, type RolloutValue, rolloutValues } from './rollout-values.js';
import { type World } from './world/world.js';

/** Rolls a value out, and leaves the fleet on a harmless release and the draft empty, whatever the result. */
export async function rollOut(world: World, kind: RolloutKind, launcher: Launcher): Promise<void> {
  const { operator, history } = world;
  const isHarmless = kind.startsWith('good');
  const previous = await servedValue(world, rolloutValues[kind].key);
  const change = changeOf(world, rolloutValues[kind], previous);
  const startedAt = Date.now();
  const id = await operator.startRollout(change.key, change.value);
  if (change.during === 'deployment') await replacePods(world, launcher);
  const reported = await (change.during === 'database outage'
    ? resultWithoutDatabase(world, id)
    : operator.rolloutResult(id));
  const endedAt = Date.now();

  if (reported.state !== 'promoted') await operator.withdrawRollout(reported);
  const current = await operator.current(change.key);
  const mustRepair = !isHarmless && current !== previous;
  if (mustRepair) await operator.rollBack();
  await untilServed(world, { key: change.key, value: mustRepair ? previous : current });
  const times = { startedAt, endedAt, settledAt: Date.now() };
  history.rollouts.push({ ...change, ...times, isHarmless, previous, reported, current });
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

/** The time begins with the canary's first response with the value. */
export function describeRollout(history: History, rollout: RolloutAttempt): string {
  const { key, value, during, isHarmless, endedAt, reported } = rollout;
  const { pods, from, harm = 'no harm' } = exposureOf(history, rollout);
  const { state, reason } = reported;
  return [
    `${key}=${value}${during === undefined ? '' : ` during a ${during}`}`,
    pods.length === 0 ? state : `${state} after ${Math.round((endedAt - from) / 1_000)} s`,
    ...(reason === undefined ? [] : [`${reason.code} (${reason.detail ?? 'no detail'})`]),
    ...(isHarmless ? [] : [`served by ${pods.join(', ') || 'no pod'}`, harm]),
  ].join('; ');
}
