import { type History, type RolloutAttempt } from '../history.js';
import { type Exposure, exposureOf, overlaps, podOf } from './exposure.js';
import { type Finding } from './finding.js';

export function* checkRollouts(history: History): Iterable<Finding> {
  for (const rollout of history.rollouts) {
    const { key, value, current, reported, endedAt: at } = rollout;
    const exposure = exposureOf(history, rollout);
    const pods = exposure.pods.join(', ') || 'no pod';
    const evidence = `${key}=${value}: served by ${pods}, current value ${current}\n${JSON.stringify(reported)}`;
    for (const problem of problemsOf(rollout, exposure)) yield { problem, at, evidence };
  }
}

function* problemsOf(rollout: RolloutAttempt, { pods, harm }: Exposure): Iterable<string> {
  const { isHarmless, value, previous, current, reported } = rollout;
  const isPromoted = reported.state === 'promoted';
  if (isHarmless) {
    if (!isPromoted || current !== value) yield 'a harmless value was not promoted';
    return;
  }
  if (isPromoted || current !== previous) yield 'a wrong value was released';
  if (pods.length > 1) yield 'a wrong value went beyond its canary';
  else if (harm === undefined) yield 'a wrong value was not tested, because it harmed no request';
}

/** Without this, a harmless value could pass an outage that the application never noticed. */
export function* checkDatabaseOutages({ databaseOutages, exchanges }: History): Iterable<Finding> {
  for (const { from, to } of databaseOutages) {
    const failed = exchanges.filter((each) => each.status === 500 && overlaps(each, from, to));
    const { size } = new Set(failed.map(podOf));
    if (size < 2)
      yield { problem: 'a database outage was not shared', at: to, evidence: `pods with failures: ${size}` };
  }
}
