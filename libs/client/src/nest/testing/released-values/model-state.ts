import { type History, type Releases } from './history.js';
import {
  type ClassName,
  formatValues,
  type Namespace,
  namespaces,
  type Setup,
  type Values,
} from './scenario.js';

/** The releases of a namespace and its base. `base` is 0 for a namespace without one. */
export interface Layers {
  readonly own: number;
  readonly base: number;
}

/** Everything that determines a reader's values. */
export interface Version extends Layers {
  readonly override: Values;
}

/** A namespace that the process has requested. */
export interface Followed {
  readonly classes: readonly ClassName[];
  /** From the store, or from the cache until the store is reached. */
  readonly received: Layers;
  /** What the readers have. */
  readonly kept: Version;
  /** The classes that have fallen back alone, and what they have instead. */
  readonly alone: Readonly<Partial<Record<ClassName, Version>>>;
  /** Set once `port` is restart-only. */
  readonly startup?: { readonly port: number | undefined } | undefined;
}

/** One state in which the process and its cache can be. */
export interface State {
  readonly cache: Releases;
  /** The cache as the process has found it at its start. */
  readonly loaded: Releases;
  /** Empty while no process runs. */
  readonly followed: Readonly<Partial<Record<Namespace, Followed>>>;
}

/** What the model knows for certain, because the test controls it. */
export class Facts {
  readonly overrides: Record<Namespace, Values> = { a: {}, b: {} };
  isOnline = true;

  constructor(
    readonly setup: Setup,
    readonly history: History,
  ) {}

  isDependent(namespace: Namespace): boolean {
    return this.setup.dependents.includes(namespace);
  }

  /** Undefined if the releases lack the namespace or its base. */
  layersIn(releases: Releases, namespace: Namespace): Layers | undefined {
    const own = releases[namespace];
    const base = this.isDependent(namespace) ? releases.base : 0;
    return own === undefined || base === undefined ? undefined : { own, base };
  }

  /** Adds the current content of the override file. */
  version(namespace: Namespace, { own, base }: Layers): Version {
    return { own, base, override: this.overrides[namespace] };
  }

  values(namespace: Namespace, { own, base, override }: Version): Values {
    return { ...this.history.values('base', base), ...this.history.values(namespace, own), ...override };
  }

  classesAccept(classes: readonly ClassName[], namespace: Namespace, version: Version): boolean {
    const values = this.values(namespace, version);
    return classes.every((name) => (values[name] ?? 0) >= 0);
  }

  validatorAccepts(namespace: Namespace, version: Version): boolean {
    return this.setup.validator === 'none' || (this.values(namespace, version).v ?? 0) >= 0;
  }

  isRejected(namespace: Namespace, { received, kept, alone }: Followed): boolean {
    const isNewest = isSameVersion(kept, this.version(namespace, received));
    return !isNewest || Object.keys(alone).length > 0 || !this.validatorAccepts(namespace, kept);
  }
}

export function isSameVersion(left: Version, right: Version): boolean {
  const isSameOverride = formatValues(left.override) === formatValues(right.override);
  return left.own === right.own && left.base === right.base && isSameOverride;
}

export function followedIn(state: State): readonly (readonly [Namespace, Followed])[] {
  return namespaces.flatMap((namespace) => {
    const followed = state.followed[namespace];
    return followed === undefined ? [] : [[namespace, followed] as const];
  });
}

export function withFollowed(state: State, namespace: Namespace, followed: Followed): State {
  return { ...state, followed: { ...state.followed, [namespace]: followed } };
}

/** Combines each permitted outcome of one namespace with each of the others. */
export function mapFollowed(
  state: State,
  outcomes: (namespace: Namespace, followed: Followed) => readonly Followed[],
): readonly State[] {
  let states: readonly State[] = [state];
  for (const [namespace, followed] of followedIn(state)) {
    const choices = outcomes(namespace, followed);
    states = states.flatMap((each) => choices.map((choice) => withFollowed(each, namespace, choice)));
  }
  return states;
}
