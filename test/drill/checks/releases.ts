import { type History, type Release } from '../history.js';
import { type Finding } from './finding.js';

/** The CLI's exit code for a release that instances have rejected. */
const rejected = 4;

export function* checkReleases({ releases }: History): Iterable<Finding> {
  for (const release of releases) {
    const { key, value, status, current, output, readings, endedAt: at } = release;
    const problem = problemOf(release);
    if (problem !== undefined)
      yield {
        problem,
        at,
        evidence: `${key}=${value}: exit code ${status}, current value ${current}\n${output.trim()}`,
      };
    for (const [pod, readers] of Object.entries(readings))
      for (const [reader, { [key]: read }] of Object.entries(readers))
        if (read !== value)
          yield {
            problem: 'a confirmed release was not served',
            at,
            evidence: `${key}=${value}: ${reader} of ${pod} has ${read}`,
          };
  }
}

export function problemOf({
  isHarmless,
  status,
  value,
  previous,
  current,
}: Pick<Release, 'isHarmless' | 'status' | 'value' | 'previous' | 'current'>): string | undefined {
  if (isHarmless)
    return status === 0 && current === value ? undefined : 'a harmless release failed or was rolled back';
  if (status === 0) return 'a bad release exited with 0';
  return status === rejected && current === previous
    ? undefined
    : 'a bad release was not rejected and rolled back';
}
