import {
  type Facts,
  type Followed,
  followedIn,
  isSameVersion,
  type Layers,
  mapFollowed,
  type State,
  type Version,
} from './model-state.js';
import { type ClassName, type Namespace } from './scenario.js';

/** Whether a namespace waits for another one. `may` permits both, where no promise decides. */
export type Wait = 'must' | 'may' | 'no';

/** A namespace that would move from one version to another. */
export interface Move {
  readonly namespace: Namespace;
  readonly classes: readonly ClassName[];
  readonly from: Layers;
  readonly to: Version;
  /** The versions of the classes that have fallen back alone. */
  readonly alone?: readonly Layers[];
}

/** The permitted states after releases have arrived, or the override file has changed. */
export function admit(facts: Facts, state: State): readonly State[] {
  const moves = followedIn(state).map(([namespace, followed]) => moveOf(facts, namespace, followed));
  return mapFollowed(state, (namespace, followed) => {
    const move = moveOf(facts, namespace, followed);
    if (!facts.isRejected(namespace, followed)) return [followed];
    if (!facts.classesAccept(move.classes, namespace, move.to))
      return overrideKept(facts, state, namespace, followed);
    const waits = [waitForClasses(facts, move, moves), waitForValidator(facts, moves)];
    return [
      ...(waits.includes('must') ? [] : [{ ...followed, kept: move.to, alone: {} }]),
      ...(waits.every((wait) => wait === 'no') ? [] : overrideKept(facts, state, namespace, followed)),
    ];
  });
}

export function moveOf(
  facts: Facts,
  namespace: Namespace,
  { classes, kept, received, alone }: Followed,
): Move {
  return {
    namespace,
    classes,
    from: kept,
    to: facts.version(namespace, received),
    alone: Object.values(alone),
  };
}

/** A release is whole: a namespace does not apply its part of a release while a class rejects another part. */
export function waitForClasses(facts: Facts, move: Move, moves: readonly Move[]): Wait {
  const other = moves.find(({ namespace }) => namespace !== move.namespace);
  if (other === undefined || facts.classesAccept(other.classes, other.namespace, other.to)) return 'no';
  const wait = waitFor(facts, move, other);
  // A release that only one class lacks is no longer whole, whether or not the namespace waits.
  const isLackedAlone = other.alone?.some((from) => waitFor(facts, move, { ...other, from }) !== 'no');
  return wait === 'no' && isLackedAlone === true ? 'may' : wait;
}

/** Only the newest release of a document counts, so a later release of one namespace does not wait. */
export function waitFor(facts: Facts, move: Move, rejected: Move): Wait {
  const lacks = (release: number): boolean =>
    facts.history.names(release).some((name) => {
      if (name === rejected.namespace) return rejected.from.own < release;
      return name === 'base' && facts.isDependent(rejected.namespace) && rejected.from.base < release;
    });
  if (move.to.own !== move.from.own && lacks(move.to.own)) return 'must';
  if (move.to.base === move.from.base || !lacks(move.to.base)) return 'no';
  if (facts.history.names(move.to.base).length > 1) return 'must';
  // If the namespace is also rejected with the old base, the new base is not the cause.
  const withOldBase = { ...rejected.to, base: rejected.from.base };
  const isValid =
    facts.classesAccept(rejected.classes, rejected.namespace, withOldBase) &&
    facts.validatorAccepts(rejected.namespace, withOldBase);
  return isValid ? 'must' : 'may';
}

/**
 * The validator gets all namespaces together, so one violation rejects every change. It need not get a document that
 * the classes keep out.
 */
export function waitForValidator(facts: Facts, moves: readonly Move[]): Wait {
  const violating = moves.filter(({ namespace, to }) => !facts.validatorAccepts(namespace, to));
  const isCandidate = (move: Move): boolean =>
    facts.classesAccept(move.classes, move.namespace, move.to) && waitForClasses(facts, move, moves) === 'no';
  if (violating.some(isCandidate)) return 'must';
  return violating.length > 0 ? 'may' : 'no';
}

/**
 * The override file applies to the release that the process keeps, if all validators accept that. The validator may
 * reject the file as a whole, for an entry of the other namespace.
 */
function overrideKept(
  facts: Facts,
  state: State,
  namespace: Namespace,
  followed: Followed,
): readonly Followed[] {
  const kept = facts.version(namespace, followed.kept);
  if (Object.keys(followed.alone).length > 0 && !facts.classesAccept(followed.classes, namespace, kept))
    return overrideSeparately(facts, namespace, followed);
  const isValid =
    facts.validatorAccepts(namespace, kept) && facts.classesAccept(followed.classes, namespace, kept);
  if (isSameVersion(kept, followed.kept) || !isValid) return [followed];
  const isFileValid = followedIn(state).every(([name, other]) =>
    facts.validatorAccepts(name, facts.version(name, other.kept)),
  );
  return [{ ...followed, kept, alone: {} }, ...(isFileValid ? [] : [followed])];
}

/** After a class has fallen back alone, the process keeps several releases. The file may apply to each of them. */
function overrideSeparately(facts: Facts, namespace: Namespace, followed: Followed): readonly Followed[] {
  const permitted = (classes: readonly ClassName[], version: Version): readonly Version[] => {
    const edited = facts.version(namespace, version);
    const isValid =
      facts.classesAccept(classes, namespace, edited) && facts.validatorAccepts(namespace, edited);
    return isValid ? [version, edited] : [version];
  };
  const together = followed.classes.filter((name) => followed.alone[name] === undefined);
  let outcomes: readonly Followed[] = permitted(together, followed.kept).map((kept) => ({
    ...followed,
    kept,
  }));
  for (const name of followed.classes) {
    const version = followed.alone[name];
    if (version === undefined) continue;
    outcomes = outcomes.flatMap((outcome) =>
      permitted([name], version).map((each) => ({ ...outcome, alone: { ...outcome.alone, [name]: each } })),
    );
  }
  return outcomes;
}
