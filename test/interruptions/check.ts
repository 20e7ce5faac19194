import { type Violation } from './application.js';
import { runScenario } from './run.js';
import { type Scenario } from './scenario.js';
import { startFakeSite } from './sites/fake-site.js';
import { type Sdk, type StartSite } from './sites/site.js';
import { show } from './subscribers/subscriber.js';

export function signatureOf({ rule, subject }: Violation): string {
  return `${rule}: ${subject}`;
}

/** Runs a scenario on members. A portable one also runs on the fake, and must give the same results there. */
export async function violationsOf(
  sdk: Sdk,
  startSite: StartSite,
  scenario: Scenario,
): Promise<readonly Violation[]> {
  const real = await runScenario(sdk, startSite, scenario);
  if (!scenario.isPortable || real.violations.length > 0) return real.violations;
  const fake = await runScenario(sdk, startFakeSite, scenario);
  if (fake.violations.length > 0)
    return fake.violations.map((each) => ({ ...each, rule: `${each.rule} on the fake` }));
  return real.results.flatMap(({ subject, result }, at) => {
    const detail = `a member gives ${result}, and the fake ${fake.results[at].result}`;
    return result === fake.results[at].result ? [] : { rule: 'same on the fake', subject, detail };
  });
}

/** Removes steps while the scenario still has a violation with this signature. */
export async function shrink(
  sdk: Sdk,
  startSite: StartSite,
  scenario: Scenario,
  signature: string,
): Promise<Scenario> {
  let shortest = scenario;
  for (let at = scenario.steps.length - 1; at >= 0; at -= 1) {
    // Without its pauses, a portable scenario would depend on latencies.
    if (signature.startsWith('same on the fake') && ['wait', 'heal'].includes(shortest.steps[at].kind))
      continue;
    const shorter = { ...shortest, steps: shortest.steps.filter((_, each) => each !== at) };
    if ((await violationsOf(sdk, startSite, shorter)).map(signatureOf).includes(signature))
      shortest = shorter;
  }
  return shortest;
}

export function describeFailure({ steps, ...settings }: Scenario, violations: readonly Violation[]): string {
  return [
    show(settings),
    ...steps.map((step) => `  ${Object.values(step).join(' ')}`),
    ...violations.map((violation) => `${signatureOf(violation)}: ${violation.detail}`),
  ].join('\n');
}
