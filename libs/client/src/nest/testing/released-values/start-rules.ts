import { moveOf, type Wait, waitFor, waitForClasses, waitForValidator } from './admission-rules.js';
import {
  type Facts,
  type Followed,
  followedIn,
  type State,
  type Version,
  withFollowed,
} from './model-state.js';
import { type ClassName, type Namespace } from './scenario.js';

export interface Registration {
  readonly classes: readonly ClassName[];
  /** The namespaces that are requested at the same time, with or without a class. */
  readonly namespaces: readonly Namespace[];
  readonly isUp: boolean;
}

/** Undefined stands for a registration that fails. */
type Outcome = State | undefined;

/** The permitted outcomes of a registration. Classes that are requested together can register in any order. */
export function register(facts: Facts, state: State, registration: Registration): readonly Outcome[] {
  const added = registration.namespaces.filter((namespace) => state.followed[namespace] === undefined);
  const mayReturn = (namespace: Namespace): boolean => !registration.isUp || added.includes(namespace);
  const addClasses = (outcome: Outcome, classes: readonly ClassName[]): readonly Outcome[] => {
    if (outcome === undefined) return [outcome];
    if (classes.length === 0) return [withStartupValues(facts, outcome)];
    return classes.flatMap((name) => {
      const rest = classes.filter((other) => other !== name);
      return addClass(facts, outcome, name, mayReturn).flatMap((next) => addClasses(next, rest));
    });
  };
  return request(facts, state, added).flatMap((outcome) => addClasses(outcome, registration.classes));
}

/** Chooses the first version of each namespace, before any of its classes has seen it. */
function request(facts: Facts, state: State, added: readonly Namespace[]): readonly Outcome[] {
  let requested = state;
  for (const namespace of added) {
    const received = facts.layersIn(facts.isOnline ? facts.history.current : state.loaded, namespace);
    if (received === undefined) return [undefined];
    const kept = facts.version(namespace, { own: 0, base: 0 });
    requested = withFollowed(requested, namespace, { classes: [], received, kept, alone: {} });
  }
  const moves = followedIn(requested).map(([namespace, followed]) => moveOf(facts, namespace, followed));
  const forValidator = waitForValidator(facts, requested, moves);
  let outcomes: readonly Outcome[] = [requested];
  for (const move of moves.filter(({ namespace }) => added.includes(namespace))) {
    const { namespace, to } = move;
    const cached = cachedVersion(facts, state, namespace);
    // Without a cache, a namespace cannot wait for another one, because it would have no values.
    const forClasses = cached === undefined ? 'no' : waitForClasses(facts, move, moves);
    const versions = choices(forValidator, [cached], choices(forClasses, [cached], [to]));
    outcomes = outcomes.flatMap((outcome) =>
      versions.map((kept) => {
        const followed = outcome?.followed[namespace];
        return outcome && followed && kept && withFollowed(outcome, namespace, { ...followed, kept });
      }),
    );
  }
  return outcomes;
}

function addClass(
  facts: Facts,
  state: State,
  name: ClassName,
  mayReturn: (namespace: Namespace) => boolean,
): readonly Outcome[] {
  const namespace = facts.setup.classes[name] as Namespace;
  const before = state.followed[namespace] as Followed;
  const followed = { ...before, classes: [...before.classes, name] };
  const registered = withFollowed(state, namespace, followed);
  const accepts = (version: Version): boolean => facts.classesAccept([name], namespace, version);
  if (accepts(followed.kept)) return [registered];

  const alone = (version: Version): State =>
    withFollowed(state, namespace, { ...followed, alone: { ...followed.alone, [name]: version } });
  const cached = cachedVersion(facts, state, namespace);
  const newest = facts.version(namespace, followed.received);
  // The class may be the only one that accepts the newest release.
  const ahead = accepts(newest) && facts.validatorAccepts(namespace, newest) ? [alone(newest)] : [];
  if (cached === undefined || !accepts(cached)) return [undefined, ...ahead];
  if (!mayReturn(namespace)) return [alone(cached), ...ahead];
  if (!facts.classesAccept(followed.classes, namespace, cached)) return [alone(cached), ...ahead];
  return returnToCache(facts, registered, namespace, cached, mayReturn);
}

/** The other namespace returns too, if it has applied a part of the rejected release. */
function returnToCache(
  facts: Facts,
  state: State,
  namespace: Namespace,
  cached: Version,
  mayReturn: (namespace: Namespace) => boolean,
): readonly State[] {
  const followed = state.followed[namespace] as Followed;
  const returned = withFollowed(state, namespace, returnedTo(followed, cached));
  const [name, other] = followedIn(state).find(([each]) => each !== namespace) ?? [];
  if (name === undefined || other === undefined || !mayReturn(name)) return [returned];
  const otherCached = cachedVersion(facts, state, name);
  if (otherCached === undefined || !facts.classesAccept(other.classes, name, otherCached)) return [returned];
  const wait = waitFor(
    facts,
    { namespace: name, classes: other.classes, from: otherCached, to: other.kept },
    { namespace, classes: followed.classes, from: cached, to: followed.kept },
  );
  return choices(wait, [withFollowed(returned, name, returnedTo(other, otherCached))], [returned]);
}

/** A rejected release leaves no trace, so it does not supply the restart-only values either. */
function returnedTo(followed: Followed, cached: Version): Followed {
  return { ...followed, kept: cached, alone: {}, startup: undefined };
}

function withStartupValues(facts: Facts, state: State): State {
  const { restartOnly } = facts.setup;
  let result = state;
  for (const [namespace, followed] of followedIn(state)) {
    const isDeclared =
      restartOnly === 'option' || (restartOnly === 'property' && followed.classes.length > 0);
    if (!isDeclared || followed.startup !== undefined) continue;
    const { port } = facts.values(namespace, followed.kept);
    result = withFollowed(result, namespace, { ...followed, startup: { port } });
  }
  return result;
}

function cachedVersion(facts: Facts, state: State, namespace: Namespace): Version | undefined {
  const layers = facts.layersIn(state.loaded, namespace);
  return layers && facts.version(namespace, layers);
}

function choices<T>(wait: Wait, waiting: readonly T[], proceeding: readonly T[]): readonly T[] {
  return [...(wait === 'must' ? [] : proceeding), ...(wait === 'no' ? [] : waiting)];
}
