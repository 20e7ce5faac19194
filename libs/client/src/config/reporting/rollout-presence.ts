import { encodeSegment, rolloutOfRule, rolloutRulePrefix } from '@conclave/config-model';
import { type RolloutPresence } from './health-checks.js';
import { type TrackedNamespace } from '../receiving/tracked-namespace.js';

const rolloutKeyPart = `/gray/${encodeSegment(rolloutRulePrefix)}`;

/** @param find looks up an extended namespace. */
export function rolloutPresence(
  asked: readonly TrackedNamespace[],
  find: (name: string) => TrackedNamespace | undefined,
): RolloutPresence {
  let isActive = false;
  const received = new Set<string>();
  const inspect = (tracked: TrackedNamespace | undefined): void => {
    for (const key of tracked?.live?.rows.keys() ?? []) isActive ||= key.includes(rolloutKeyPart);
    const rollout = rolloutOfRule(tracked?.live?.release?.gray);
    if (rollout !== undefined) received.add(rollout);
  };
  for (const tracked of asked) {
    inspect(tracked);
    for (const base of tracked.bases) inspect(find(base));
  }
  return { isActive, received: [...received].sort().join() };
}
