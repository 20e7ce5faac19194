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

    const status = facts.isRejected(namespace, followed) ? 'rejected' : 'applied';
    const versions = [followed.kept, ...Object.values(followed.alone)];
    prediction[`status$(${namespace})`] = versions.map(({ own }) => `${status} ${own}`);
    if (facts.isOnline) prediction[`report(${namespace})`] = reports(facts, namespace, followed);

    const document = emittedDocument(facts, state, namespace, followed);
    if (document === undefined) continue;
    const unvalidated = [formatLiveValues(facts.values(namespace, document))];
    prediction[`document$(${namespace})`] = unvalidated;
    prediction[`snapshot$(${namespace})`] = unvalidated;
  }
  return prediction;
}

/** A rejection names the oldest release that a reader has. */
function reports(facts: Facts, namespace: Namespace, followed: Followed): readonly string[] {
  const { received, kept, alone, startup } = followed;
  if (!facts.isRejected(namespace, followed)) {
    const needsRestart = startup !== undefined && startup.port !== facts.values(namespace, kept).port;
    return [`applied ${kept.own} on base ${kept.base}${needsRestart ? ', restart needed' : ''}`];
  }
  const versions = [kept, ...Object.values(alone)];
  return versions
    .filter(({ own, base }) => !versions.some((other) => other.own < own && other.base <= base))
    .map(({ own, base }) => `rejected ${received.own}, running ${own} on base ${base}`);
}

/** `document$` and `snapshot$` emit what a class rejects, unless the validator or a group of documents keeps it out. */
function emittedDocument(
  facts: Facts,
  state: State,
  namespace: Namespace,
  followed: Followed,
): Version | undefined {
  if (!facts.isRejected(namespace, followed)) return followed.kept;
  const newest = facts.version(namespace, followed.received);
  const isGrouped = [newest.own, newest.base].some((release) => facts.history.names(release).length > 1);
  const isValid = followedIn(state).every(([name, { received, kept }]) =>
    [facts.version(name, received), kept].every((version) => facts.validatorAccepts(name, version)),
  );
  return isValid && !isGrouped && !facts.classesAccept(followed.classes, namespace, newest)
    ? newest
    : undefined;
}
