import { type Failure, runScenario } from './run-scenario.js';
import { type Scenario, type Step } from './scenario.js';

/** Simplifies a failing scenario for as long as it still fails. */
export async function shrink(
  scenario: Scenario,
  failure: Failure,
): Promise<{ scenario: Scenario; failure: Failure }> {
  const executed = { ...scenario, steps: scenario.steps.slice(0, failure.steps) };
  for (const simpler of simplifications(executed)) {
    const next = await runScenario(simpler);
    if (next !== undefined) return shrink(simpler, next);
  }
  return { scenario: executed, failure };
}

export function* simplifications({ setup, steps }: Scenario): Generator<Scenario> {
  for (const removed of steps.toReversed()) yield { setup, steps: steps.filter((step) => step !== removed) };
  if (setup.validator !== 'none') yield { setup: { ...setup, validator: 'none' }, steps };
  if (setup.restartOnly !== 'none') yield { setup: { ...setup, restartOnly: 'none' }, steps };
  for (const removed of setup.dependents)
    yield { setup: { ...setup, dependents: setup.dependents.filter((name) => name !== removed) }, steps };
  for (const [index, step] of steps.entries())
    for (const simpler of simplerSteps(step)) yield { setup, steps: steps.with(index, simpler) };
}

function* simplerSteps(step: Step): Generator<Step> {
  if (step.kind === 'start' && step.host !== 'client') yield { ...step, host: 'client' };
  if ((step.kind === 'start' || step.kind === 'register') && step.classes.length > 1)
    for (const removed of step.classes)
      yield { ...step, classes: step.classes.filter((name) => name !== removed) };
  if (step.kind === 'release') {
    const documents = Object.entries(step.documents);
    for (const removed of documents.length > 1 ? documents : [])
      yield { ...step, documents: Object.fromEntries(documents.filter((each) => each !== removed)) };
  }
}
