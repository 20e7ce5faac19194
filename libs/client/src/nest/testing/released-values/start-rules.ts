import {
  type Move,
  moveOf,
  type Wait,
  waitFor,
  waitForClasses,
  waitForValidator,
} from './admission-rules.js';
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

interface Context {
  readonly facts: Facts;
  /** The namespaces that the process requests for the first time. */
  readonly added: readonly Namespace[];
  readonly isUp: boolean;
}

/** Undefined stands for a registration that fails. */
type Outcome = State | undefined;

/** The permitted outcomes of a registration. Classes that are requested together can register in any order. */
export function register(
  facts: Facts,
  state: State,
  { classes, namespaces, isUp }: Registration,
): readonly Outcome[] {
  const added = namespaces.filter((namespace) => state.followed[namespace] === undefined);
  const context = { facts, added, isUp };
  const addClasses = (outcome: Outcome, remaining: readonly ClassName[]): readonly Outcome[] => {
    if (outcome === undefined) return [outcome];
    if (remaining.length === 0) return [withStartupValues(facts, outcome)];
    return remaining.flatMap((name) => {
      const rest = remaining.filter((other) => other !== name);
      return addClass(context, outcome, name).flatMap((next) => addClasses(next, rest));
    });
  };
  return request(context, state).flatMap((outcome) => addClasses(outcome, classes));
}

/** Chooses the first version of each namespace, before any of its classes has seen it. */
function request(context: Context, state: State): readonly Outcome[] {
  const { facts, added } = context;
  let requested = state;
  for (const namespace of added) {
    const received = facts.layersIn(facts.isOnline ? facts.history.current : state.loaded, namespace);
    if (received === undefined) return [undefined];
    const kept = facts.version(namespace, { own: 0, base: 0 });
    requested = withFollowed(requested, namespace, { classes: [], received, kept, alone: {} });
  }
  const moves = followedIn(requested).map(([namespace, followed]) => moveOf(facts, namespace, followed));
  const forValidator = waitForValidator(facts, moves);
  let outcomes: readonly Outcome[] = [requested];
  for (const move of moves.filter(({ namespace }) => added.includes(namespace))) {
    const { namespace, to } = move;
    const cached = cachedVersion(facts, state, namespace);
    // Without a cache, a namespace cannot wait for another one, because it would have no values.
    const forClasses = cached === undefined ? 'no' : waitForClasses(facts, move, moves);
    const fallback = validFallback(facts, state, namespace);
    const versions = choices(forValidator, [fallback], choices(forClasses, [fallback], [to]));
    const startWith = (outcome: Outcome, kept: Version | undefined): readonly Outcome[] => {
      const followed = outcome?.followed[namespace];
      if (outcome === undefined || followed === undefined || kept === undefined) return [undefined];
      const started = withFollowed(outcome, namespace, { ...followed, kept });
      // A namespace that starts from the cache, for whatever reason, must not leave a part of a release running.
      return kept === to ? [started] : returnOther(context, started, { ...move, from: kept });
    };
    outcomes = outcomes.flatMap((outcome) => versions.flatMap((kept) => startWith(outcome, kept)));
  }
  return outcomes;
}

function addClass(context: Context, state: State, name: ClassName): readonly Outcome[] {
  const { facts } = context;
  const namespace = facts.setup.classes[name] as Namespace;
  const before = state.followed[namespace] as Followed;
  const followed = { ...before, classes: [...before.classes, name] };
  const accepts = (version: Version): boolean => facts.classesAccept([name], namespace, version);
  if (accepts(followed.kept)) return [withFollowed(state, namespace, followed)];

  const alone = (version: Version): State =>
    withFollowed(state, namespace, { ...followed, alone: { ...followed.alone, [name]: version } });
  const cached = validFallback(facts, state, namespace);
  const newest = facts.version(namespace, followed.received);
  // The class may be the only one that accepts the newest release.
  const ahead = accepts(newest) && facts.validatorAccepts(namespace, newest) ? [alone(newest)] : [];
  if (cached === undefined || !accepts(cached)) return [undefined, ...ahead];
  const rejected = { namespace, classes: followed.classes, from: cached, to: followed.kept };
  if (mayReturn(context, namespace) && facts.classesAccept(followed.classes, namespace, cached))
    return returnOther(context, withFollowed(state, namespace, returnedTo(followed, cached)), rejected);
  // A namespace that is requested with the class has served nothing yet, so it may fall back too.
  return [alone(cached), ...returnOther({ ...context, isUp: true }, alone(cached), rejected), ...ahead];
}

/** A late class never rolls back what a process serves. */
function mayReturn({ added, isUp }: Context, namespace: Namespace): boolean {
  return !isUp || added.includes(namespace);
}

/** The other namespace returns to the cache too, if it has applied a part of the rejected release. */
function returnOther(context: Context, state: State, rejected: Move): readonly Outcome[] {
  const { facts } = context;
  const [namespace, other] = followedIn(state).find(([name]) => name !== rejected.namespace) ?? [];
  if (namespace === undefined || other === undefined || !mayReturn(context, namespace)) return [state];
  const cached = cachedVersion(facts, state, namespace);
  if (cached === undefined || !facts.classesAccept(other.classes, namespace, cached)) return [state];
  const wait = waitFor(facts, { namespace, classes: other.classes, from: cached, to: other.kept }, rejected);
  // Nothing has rejected a release that was replaced before the process requested the rejected namespace.
  const isSameRelease = (['own', 'base'] as const)
    .filter((layer) => other.kept[layer] !== cached[layer])
    .some((layer) => [rejected.to.own, rejected.to.base].includes(other.kept[layer]));
  const returned =
    validFallback(facts, state, namespace) && withFollowed(state, namespace, returnedTo(other, cached));
  return choices(wait === 'must' && !isSameRelease ? 'may' : wait, [returned], [state]);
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

/** A fallback passes the same validator as a release. */
function validFallback(facts: Facts, state: State, namespace: Namespace): Version | undefined {
  const cached = cachedVersion(facts, state, namespace);
  return cached && facts.validatorAccepts(namespace, cached) ? cached : undefined;
}

function choices<T>(wait: Wait, waiting: readonly T[], proceeding: readonly T[]): readonly T[] {
  return [...(wait === 'must' ? [] : proceeding), ...(wait === 'no' ? [] : waiting)];
}
