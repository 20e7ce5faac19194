import { type Releases } from './history.js';
import { type Facts, type Followed, followedIn, type State, type Version } from './model-state.js';
import { type ClassName, type DocumentName, type Namespace, namespaces } from './scenario.js';

/** The permitted states after the process has saved what it runs. */
export function save(facts: Facts, state: State): readonly State[] {
  const own: Releases = Object.fromEntries(
    followedIn(state).map(([name, followed]) => [name, oldest(followed).own]),
  );
  const bases = cachedBases(facts, state);
  const saved = bases.length === 0 ? [own] : bases.map((base) => ({ ...own, base }));
  return saved.map((releases) => ({
    ...state,
    cache: { ...otherDocuments(facts, state.cache, releases), ...releases },
  }));
}

/** A process that fails to start may have cached the documents that no class has rejected. */
export function afterFailedStart(
  facts: Facts,
  state: State,
  requested: readonly Namespace[],
  classes: readonly ClassName[],
): readonly State[] {
  let caches = [state.cache];
  const permit = (name: DocumentName, newest: number | undefined): void => {
    const releases = [state.loaded[name], newest ?? state.cache[name]];
    caches = caches.flatMap((cache) => [
      cache,
      ...releases.flatMap((release) => {
        const saved = { [name]: release };
        return [
          { ...cache, ...saved },
          { ...otherDocuments(facts, cache, saved), ...saved },
        ];
      }),
    ]);
  };
  for (const namespace of requested) {
    const newest = facts.layersIn(facts.history.current, namespace);
    const own = classes.filter((name) => facts.setup.classes[name] === namespace);
    const isValid =
      newest !== undefined && facts.classesAccept(own, namespace, facts.version(namespace, newest));
    permit(namespace, isValid ? newest.own : undefined);
  }
  permit('base', facts.history.current.base);
  return caches.map((cache) => ({ cache, loaded: {}, followed: {} }));
}

/** After a class has fallen back alone, the next start needs the release of that class. */
function oldest({ kept, alone }: Followed): Version {
  return Object.values(alone).reduce(
    (left, right) => (right.own + right.base < left.own + left.base ? right : left),
    kept,
  );
}

/**
 * The cache has one copy of the base for all dependents. While a dependent is rejected, that copy can be any release
 * with which the rejected dependents could start.
 */
function cachedBases(facts: Facts, state: State): readonly number[] {
  const dependents = followedIn(state).filter(([namespace]) => facts.isDependent(namespace));
  const rejected = dependents.filter(([namespace, followed]) => facts.isRejected(namespace, followed));
  const bases = new Set([
    ...dependents.map(([, followed]) => oldest(followed).base),
    ...rejected.flatMap(([, { received }]) => [received.base, state.cache.base ?? received.base]),
  ]);
  const usable = [...bases].filter((base) =>
    rejected.every(([namespace, followed]) => {
      const running = oldest(followed);
      const accepts = (version: Version): boolean =>
        facts.classesAccept(followed.classes, namespace, { ...version, base });
      return base === running.base || accepts(running) || accepts(facts.version(namespace, running));
    }),
  );
  return usable.length > 0 ? usable : [...bases];
}

/** A release is cached whole, so a document that the process does not read is dropped if it lacks its part. */
function otherDocuments(facts: Facts, cache: Releases, saved: Releases): Releases {
  const complete = [...namespaces, 'base' as const].flatMap((name) => {
    const cached = cache[name];
    if (cached === undefined) return [];
    const isOutdated = Object.values(saved).some(
      (release) => release > cached && facts.history.names(release).includes(name),
    );
    return isOutdated ? [] : [[name, cached] as const];
  });
  return Object.fromEntries(complete);
}
