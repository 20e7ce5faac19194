import { type DirectRelease, type History } from '../history.js';
import { type Exposure, exposureOf } from './exposure.js';
import { type Finding } from './finding.js';
import { problemOf } from './releases.js';

export function* checkDirectReleases(history: History): Iterable<Finding> {
  for (const release of history.directReleases) {
    const { key, value, status, current, output, endedAt: at } = release;
    const exposure = exposureOf(history, release);
    const problem = release.isHarmless ? problemOf(release) : problemOfWrongValue(release, exposure);
    const evidence = `${key}=${value}: ${exposure.harm ?? 'no harm'}, exit code ${status}, current value ${current}`;
    if (problem !== undefined) yield { problem, at, evidence: `${evidence}\n${output.trim()}` };
  }
}

/** The clients must have seen its harm, and their requests must be the verdict's reason. */
function problemOfWrongValue(
  release: DirectRelease,
  { harm, hasServerErrors }: Exposure,
): string | undefined {
  const { causesServerErrors = false, status, value, current, reported } = release;
  const effects = (reported.work?.findings ?? []).map(({ effect }) => effect);
  if (harm === undefined) return 'a wrong value was not tested, because it harmed no request';
  if (causesServerErrors && !hasServerErrors)
    return 'a wrong value was not tested, because it caused no server error';
  if (causesServerErrors)
    return problemOf(release) ?? (effects.includes('fails') ? undefined : 'a verdict missed server errors');
  if (current !== value) return 'a value without server errors was rolled back';
  return status === 4 && reported.state === 'failed' && effects.includes('fails')
    ? undefined
    : 'a wrong value did not fail its release';
}
