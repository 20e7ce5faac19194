import { checkKinds, type InstanceOutcome, type PassedChecks } from '@conclave/config-model';

const outcomeOrder: readonly (InstanceOutcome['state'] | InstanceOutcome['cause'])[] = [
  'failed',
  'in-progress',
  'restart-needed',
  'unhealthy',
  'start',
  'working',
  'unchecked',
  'unused',
  'not-exercised',
];

/**
 * The outcome of one release for two clients of an instance. A client that has not tested the release does not lower
 * another's success, unless it awaits a restart.
 */
export function combinedOutcome(one: InstanceOutcome, other: InstanceOutcome): InstanceOutcome {
  const [worse, better] = rankOf(other) < rankOf(one) ? [other, one] : [one, other];
  if (worse.cause === 'restart-needed' && usesRelease(better)) return { ...worse, hasLiveChanges: true };
  if (worse.state !== 'working' || better.checks === undefined) return worse;
  return { ...worse, checks: mostOf(worse.checks ?? {}, better.checks) };
}

function rankOf({ state, cause }: InstanceOutcome): number {
  return outcomeOrder.findIndex((each) => each === state || each === cause);
}

function usesRelease({ state, cause, hasLiveChanges }: InstanceOutcome): boolean {
  return (
    hasLiveChanges ??
    (state === 'working' || cause === 'unchecked' || cause === 'unhealthy' || cause === 'job')
  );
}

/** The workers of a cluster run the same checks, so a sum would count each of them several times. */
function mostOf(one: PassedChecks, other: PassedChecks): PassedChecks {
  const counts = checkKinds.map((kind) => [kind, Math.max(one[kind] ?? 0, other[kind] ?? 0)] as const);
  return Object.fromEntries(counts.filter(([, count]) => count > 0));
}
