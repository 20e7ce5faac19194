import { type Instance, type InstanceState, instanceState } from '@conclave/center-api';

/** The filters for instances that need attention. */
export const shows = ['behind', 'restart', 'refused', 'unhealthy', 'cache'] as const;
export type Show = (typeof shows)[number];

/** The query parameters of the page. */
export interface InstancesSearch {
  readonly show?: Show;
  readonly filter?: string;
  /** The instance whose details are open, as `app/instance`. */
  readonly open?: string;
}

export function instancesSearch({ show, filter, open }: Record<string, unknown>): InstancesSearch {
  const known = shows.find((each) => each === show);
  return {
    ...(known === undefined ? {} : { show: known }),
    ...(filter === undefined || filter === '' ? {} : { filter: String(filter as string) }),
    ...(open === undefined ? {} : { open: String(open as string) }),
  };
}

export function keyOf({ app, instance }: Pick<Instance, 'app' | 'instance'>): string {
  return `${app}/${instance}`;
}

/** Sorts numbers in names by value: `pod-2` comes before `pod-10`. */
const names = new Intl.Collator('en', { numeric: true });

export function byName(a: Instance, b: Instance): number {
  return names.compare(keyOf(a), keyOf(b));
}

const shownStates: Readonly<Record<Show, InstanceState>> = {
  behind: 'pending',
  restart: 'restart-needed',
  refused: 'rejected',
  unhealthy: 'unhealthy',
  cache: 'from-cache',
};

/** Older centers report no state. */
export function stateOf(instance: Instance): InstanceState {
  return instance.state ?? instanceState(instance);
}

export function isShown(instance: Instance, show: Show | undefined): boolean {
  return show === undefined || stateOf(instance) === shownStates[show];
}

/** Formats labels as `zone=a, version=2.4`. */
export function labelsOf({ labels }: Pick<Instance, 'labels'>): string {
  return Object.entries(labels)
    .map(([name, value]) => `${name}=${value}`)
    .join(', ');
}

/** True when every word of the filter occurs in the name, the labels or the address. */
export function isFound(instance: Instance, filter: string): boolean {
  const text = [keyOf(instance), instance.address, labelsOf(instance)].join(' ').toLowerCase();
  return filter
    .toLowerCase()
    .split(/\s+/)
    .every((word) => text.includes(word));
}
