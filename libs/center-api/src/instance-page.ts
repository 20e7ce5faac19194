import { type Instance, type InstanceNamespace, type InstanceState } from './instance.js';

/** Each selects the instances with one problem, or with local overrides. An instance can match several. */
export const instanceFilters = [
  'unhealthy',
  'rejected',
  'missing',
  'unsupported',
  'from-cache',
  'pending',
  'restart-needed',
  'overridden',
] as const;
export type InstanceFilterName = (typeof instanceFilters)[number];

export interface InstancePageQuery {
  readonly env: string;
  /** Default: all apps that you can view. */
  readonly app?: string | undefined;
  /** Lists only the running instances that use one of these, as `app/namespace` separated by commas. */
  readonly namespaces?: string | undefined;
  readonly show?: InstanceFilterName | undefined;
  /** Words that must all occur in the name, the address or the labels. */
  readonly search?: string | undefined;
  /** `urgency`, the default, lists problems first. `started` lists the newest instance first. */
  readonly sort?: 'urgency' | 'started' | undefined;
  /** Default: the page with the `selected` instance, or the first. An offset past the end returns the last page. */
  readonly offset?: number | undefined;
  /** Default: 50. At most 100; 0 returns only the numbers. */
  readonly limit?: number | undefined;
  /** An instance to return on any page, as `app/instance`. */
  readonly selected?: string | undefined;
}

/** The instances in one state. One that has rejected a release and is unhealthy is in both groups. */
export interface InstanceStateGroup {
  readonly state: InstanceState;
  readonly count: number;
  /** The first five names. */
  readonly instances: readonly string[];
  /** The first five distinct reasons of failed health checks, and the number of all. */
  readonly reasons: readonly string[];
  readonly reasonCount: number;
  /** For `missing`: the latest time at which a report ended. */
  readonly missingSince?: number;
}

/** A page of the running and missing instances. */
export interface InstancePage {
  readonly items: readonly Instance[];
  /** The position of the first item among the matches. */
  readonly offset: number;
  /** The number of matches on all pages. */
  readonly total: number;
  /** The number of all instances, and of those that each filter selects. `show` and `search` do not affect them. */
  readonly counts: Readonly<Record<InstanceFilterName | 'all', number>>;
  /** The most urgent state first. `show` and `search` do not affect them. */
  readonly states: readonly InstanceStateGroup[];
  /** Absent if there is no such instance. Its neighbors among the matches are named as `app/instance`. */
  readonly selected?: { readonly instance: Instance; readonly previous?: string; readonly next?: string };
}

export interface ReadersQuery {
  readonly env: string;
  /** As `app/namespace`, separated by commas. */
  readonly namespaces: string;
  /** Default: the instances of all apps that you can view. */
  readonly app?: string | undefined;
}

/** Instances of one app that report the same about the requested namespaces. */
export interface ReaderGroup {
  /** The first instance, with only the namespaces through which it uses the requested ones. */
  readonly first: Instance;
  /** The first eight names. */
  readonly instances: readonly string[];
  readonly count: number;
}

/** Instances of one app that have the same labels. */
export interface LabelGroup {
  readonly app: string;
  /** The labels, as `zone=a, version=2.4`. Empty when no label distinguishes the instances. */
  readonly labels: string;
  readonly count: number;
}

/** The running instances that use namespaces, directly or as a base. Its size does not depend on their number. */
export interface ReaderSummary {
  readonly total: number;
  readonly apps: readonly string[];
  /** At most 200, the most urgent first. */
  readonly groups: readonly ReaderGroup[];
  /** The 20 largest, and the number of all. */
  readonly labelGroups: readonly LabelGroup[];
  readonly labelGroupCount: number;
}

type Ref = Pick<InstanceNamespace, 'app' | 'namespace'>;

/** True when the instance has requested `ref` itself, or a namespace that extends it. */
export function usesNamespace(running: InstanceNamespace, { app, namespace }: Ref): boolean {
  const isSame = (other: Ref): boolean => other.app === app && other.namespace === namespace;
  return isSame(running) || running.extends?.some(isSame) === true;
}

export function hasOverrides({ namespaces }: Instance): boolean {
  return namespaces.some(({ overridden }) => overridden !== undefined && overridden.length > 0);
}

/** Formats an instance's name as `app/instance`. */
export function instanceName({ app, instance }: Pick<Instance, 'app' | 'instance'>): string {
  return `${app}/${instance}`;
}

/** Formats labels as `zone=a, version=2.4`. */
export function labelsOf({ labels }: Pick<Instance, 'labels'>): string {
  return Object.entries(labels)
    .map(([name, value]) => `${name}=${value}`)
    .join(', ');
}
