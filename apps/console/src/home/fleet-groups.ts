import { type Instance, instanceProblems, type InstanceState, instanceState } from '@conclave/center-api';
import { byName } from '../instances/instances-search.js';

/** The most urgent state comes first. */
export const stateTones: Readonly<Record<InstanceState, string>> = {
  unhealthy: 'bad',
  rejected: 'bad',
  missing: 'warn',
  'from-cache': 'warn',
  pending: 'wait',
  'restart-needed': 'warn',
  'up-to-date': 'good',
};

export interface StateGroup {
  readonly state: InstanceState;
  /** At least one, sorted by name. */
  readonly instances: readonly Instance[];
}

/** An instance that has rejected a release can also be unhealthy. It is then in both groups. */
export function groupByState(
  all: readonly Instance[],
  states: readonly InstanceState[] = Object.keys(stateTones) as InstanceState[],
): readonly StateGroup[] {
  const isIn = (instance: Instance, state: InstanceState): boolean =>
    state === 'unhealthy' ? instanceProblems(instance).includes(state) : instanceState(instance) === state;
  return states
    .map((state) => ({ state, instances: all.filter((each) => isIn(each, state)).sort(byName) }))
    .filter(({ instances }) => instances.length > 0);
}
