import { type Observations } from './application.js';
import { Facts } from './model-state.js';
import { Model } from './model.js';
import { predict, type Prediction } from './predictions.js';
import {
  classNames,
  namespaces,
  type Scenario,
  serviceNamespace,
  type Setup,
  type Step,
} from './scenario.js';
import { checkAgreement, checkSingleChange, checkValidity } from './subscriber-checks.js';
import { type Effects, World } from './world.js';

export interface Failure {
  /** The number of steps that have run, including the one that failed. */
  readonly steps: number;
  readonly problems: readonly string[];
}

/** Runs a scenario until a step contradicts the model. */
export async function runScenario({ setup, steps }: Scenario): Promise<Failure | undefined> {
  const world = new World(setup);
  const facts = new Facts(setup, world.history);
  const model = new Model(facts);
  let before: Observations = {};
  try {
    for (const [index, step] of steps.entries()) {
      if (!world.permits(step)) continue;
      if (step.kind === 'start') before = {};
      const effects = await world.perform(step);
      advance(model, step);
      const differences = model.states.map((state) =>
        compare(predict(facts, state, world.hasService), effects),
      );
      // A state in which the process has exited predicts little, so it would always be the closest.
      const comparable = differences.filter((each) => !each.some((line) => line.startsWith('process ')));
      model.states = model.states.filter((_, at) => differences[at]?.length === 0);
      const closest = (comparable.length > 0 ? comparable : differences).reduce((left, right) =>
        right.length < left.length ? right : left,
      );
      const problems =
        closest.length > 0
          ? closest
          : [...checkSubscribers(setup, step, before, effects), ...checkWarnings(before, effects)];
      if (problems.length > 0) return { steps: index + 1, problems: [...new Set(problems)] };
      before = effects.observations;
    }
    return undefined;
  } finally {
    await world.close();
  }
}

function advance(model: Model, step: Step): void {
  switch (step.kind) {
    case 'release':
    case 'rollback':
      return model.release();
    case 'override':
      return model.override(step.namespace, step.values);
    case 'register':
      return model.register(step.classes);
    case 'start':
      return model.start(step);
    case 'outage':
    case 'recovery':
    case 'up':
      return model[step.kind]();
  }
}

function compare(prediction: Prediction, { observations, error }: Effects): string[] {
  const differences = Object.entries(prediction).flatMap(([name, permitted]) => {
    const actual = observations[name] ?? 'nothing';
    return permitted.includes(actual)
      ? []
      : `${name} is "${actual}" instead of "${permitted.join('" or "')}"`;
  });
  return differences.length > 0 && error !== undefined
    ? [`the registration has failed: ${error.message}`]
    : differences;
}

function checkSubscribers(setup: Setup, step: Step, before: Observations, effects: Effects): string[] {
  const after = effects.observations;
  const agreeing = namespaces.map((namespace) => {
    const current = `current(${namespace})`;
    const classes = classNames
      .filter((name) => setup.classes[name] === namespace)
      .map((name) => `class ${name}`);
    return [current, ...classes, ...(namespace === serviceNamespace ? ['ConfigService'] : [])].filter(
      (reader) => reader in before && before[reader] === before[current] && after[reader] === after[current],
    );
  });
  return effects.notifications.flatMap((notification) => [
    ...checkValidity(notification),
    ...(step.kind === 'recovery' || (step.kind === 'start' && step.host === 'script')
      ? checkAgreement(notification, agreeing)
      : checkSingleChange(notification, before, after)),
  ]);
}

/** No rejection or fallback is silent. */
function checkWarnings(before: Observations, { observations, warnings }: Effects): string[] {
  return namespaces.flatMap((namespace) => {
    const [was, is] = [before, observations].map((each) =>
      each[`status$(${namespace})`]?.startsWith('rejected'),
    );
    const isSilent = is === true && was !== true && !warnings.some(({ code }) => code !== 'override-unused');
    return isSilent ? `the rejection of ${namespace} has caused no warning` : [];
  });
}
