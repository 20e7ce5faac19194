import { encodeSegment, rolloutOfRule, rolloutRulePrefix } from '@conclave/config-model';
import { type RolloutPresence } from './health-checks.js';
import { type TrackedNamespace } from './tracked-namespace.js';

const rolloutKeyPart = `/gray/${encodeSegment(rolloutRulePrefix)}`;

/** @param find looks up an extended namespace. */
export function rolloutPresence(
  asked: readonly TrackedNamespace[],
  find: (name: string) => TrackedNamespace | undefined,
): RolloutPresence {
  const states = asked
    .flatMap((tracked) => [tracked, ...tracked.bases.map(find)])
    .flatMap((tracked) => tracked?.live ?? []);
  const received = new Set(states.flatMap(({ release }) => rolloutOfRule(release?.gray) ?? []));
  return {
    isActive: states.some(({ rows }) => [...rows.keys()].some((key) => key.includes(rolloutKeyPart))),
    received: [...received].sort().join(),
  };
}
