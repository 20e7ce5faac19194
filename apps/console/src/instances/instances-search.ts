import { type Instance, instanceProblems, type InstanceState, instanceState } from '@conclave/center-api';

/** The filters for instances that need attention. */
export const shows = ['unhealthy', 'refused', 'missing', 'cache', 'behind', 'restart', 'overridden'] as const;
export type Show = (typeof shows)[number];

/** The query parameters of the page. */
export interface InstancesSearch {
  readonly show?: Show;
  readonly filter?: string;
  /** The instance whose details are open, as `app/instance`. */
  readonly open?: string;
  /** The path to compare on all instances of the app. It is empty for a text document. */
  readonly key?: string;
}

export function instancesSearch({ show, filter, open, key }: Record<string, unknown>): InstancesSearch {
  const known = shows.find((each) => each === show);
  return {
    ...(known === undefined ? {} : { show: known }),
    ...(filter === undefined || filter === '' ? {} : { filter: String(filter as string) }),
    ...(open === undefined ? {} : { open: String(open as string) }),
    ...(key === undefined ? {} : { key: String(key as string) }),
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

const urgency: readonly InstanceState[] = [
  'unhealthy',
  'rejected',
  'missing',
  'from-cache',
  'pending',
  'restart-needed',
  'up-to-date',
];

/** An unknown state of a later center comes first. */
export function worstFirst(a: Instance, b: Instance): number {
  return (
    urgency.indexOf(stateOf(a)) - urgency.indexOf(stateOf(b)) ||
    Number(hasOverrides(b)) - Number(hasOverrides(a)) ||
    byName(a, b)
  );
}

export function hasOverrides({ namespaces }: Instance): boolean {
  return namespaces.some(({ overridden = [] }) => overridden.length > 0);
}

const shownStates: Readonly<Record<Exclude<Show, 'overridden'>, InstanceState>> = {
  missing: 'missing',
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
  if (show === 'overridden') return hasOverrides(instance);
  return show === undefined || instanceProblems(instance).includes(shownStates[show]);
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
