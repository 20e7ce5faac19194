import { type Facts, type Followed, followedIn, type State, type Version } from './model-state.js';
import { formatLiveValues, formatValues, type Namespace, serviceNamespace } from './scenario.js';

/** The permitted values of each observation. An observation that is not named can have any value. */
export type Prediction = Readonly<Record<string, readonly string[]>>;

export function predict(facts: Facts, state: State, hasService: boolean): Prediction {
  const prediction: Record<string, readonly string[]> = {
    process: [followedIn(state).length > 0 ? 'running' : 'none'],
  };
  for (const [namespace, followed] of followedIn(state)) {
    const values = (version: Version): string =>
      formatValues({ ...facts.values(namespace, version), ...followed.startup });
    const kept = [values(followed.kept)];
    for (const name of followed.classes)
      prediction[`class ${name}`] = [values(followed.alone[name] ?? followed.kept)];
    if (hasService && namespace === serviceNamespace) prediction['ConfigService'] = kept;
    prediction[`current(${namespace})`] = kept;
    prediction[`current(${namespace}).release`] = [String(followed.kept.own)];
    prediction[`current$(${namespace})`] = kept;

    const isRejected = facts.isRejected(namespace, followed);
    const versions = [followed.kept, ...Object.values(followed.alone)];
    // The validator rejects all documents together, so its rejection can also be reported for a current namespace.
    const rejections = isRejected || !validatorAcceptsAll(facts, state) ? versions : [];
    prediction[`status$(${namespace})`] = [
      ...(isRejected ? [] : [`applied ${followed.kept.own}`]),
      ...rejections.map(({ own }) => `rejected ${own}`),
    ];
    if (facts.isOnline)
      prediction[`report(${namespace})`] = [
        ...(isRejected ? [] : [appliedReport(facts, namespace, followed)]),
        ...rejectedReports(followed, rejections),
      ];

    const document = emittedDocument(facts, state, namespace, followed);
    if (document === undefined) continue;
    const unvalidated = [formatLiveValues(facts.values(namespace, document))];
    prediction[`document$(${namespace})`] = unvalidated;
    prediction[`snapshot$(${namespace})`] = unvalidated;
  }
  return prediction;
}

function appliedReport(facts: Facts, namespace: Namespace, { kept, startup }: Followed): string {
  const needsRestart = startup !== undefined && startup.port !== facts.values(namespace, kept).port;
  return `applied ${kept.own} on base ${kept.base}${needsRestart ? ', restart needed' : ''}`;
}

/** A rejection names the oldest release that a reader has. */
function rejectedReports({ received }: Followed, versions: readonly Version[]): readonly string[] {
  const isOlder = (left: Version, right: Version): boolean =>
    left.own <= right.own && left.base <= right.base && left.own + left.base < right.own + right.base;
  return versions
    .filter((version) => !versions.some((other) => isOlder(other, version)))
    .map(({ own, base }) => `rejected ${received.own}, running ${own} on base ${base}`);
}

function validatorAcceptsAll(facts: Facts, state: State): boolean {
  return followedIn(state).every(([name, { received, kept }]) =>
    [facts.version(name, received), kept].every((version) => facts.validatorAccepts(name, version)),
  );
}

/** `document$` and `snapshot$` emit what a class rejects, unless the validator or another namespace keeps it out. */
function emittedDocument(
  facts: Facts,
  state: State,
  namespace: Namespace,
  followed: Followed,
): Version | undefined {
  if (!facts.isRejected(namespace, followed)) return followed.kept;
  const newest = facts.version(namespace, followed.received);
  const isGrouped = [newest.own, newest.base].some((release) => facts.history.names(release).length > 1);
  const isBaseHeld =
    newest.base !== followed.kept.base &&
    followedIn(state).some(
      ([name, other]) =>
        name !== namespace &&
        facts.isDependent(name) &&
        !facts.classesAccept(other.classes, name, facts.version(name, other.received)),
    );
  const isValid = validatorAcceptsAll(facts, state);
  return isValid && !isGrouped && !isBaseHeld && !facts.classesAccept(followed.classes, namespace, newest)
    ? newest
    : undefined;
}
