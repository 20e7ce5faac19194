import { nameOf, processOf } from '../../fleet/processes/identity.js';
import { type Reader } from './readers.js';
import { type Canary } from './rollout-row.js';

/** By process: when each canary was selected that has not reported the content yet. */
export type Selections = ReadonlyMap<string, number>;

export function selectionsOf(canaries: readonly Canary[], at: number): Selections {
  return new Map(canaries.map((canary) => [processOf(canary), at]));
}

/**
 * A report outlives its process, so a rollout can select one that has already been replaced. The content cannot have
 * caused that restart, so the successor becomes the canary.
 *
 * Clocks differ, so this happens only once per canary, and never after it has reported the content.
 */
export function withSuccessors(
  cohort: readonly Canary[],
  before: Selections,
  readers: readonly Reader[],
): { readonly cohort: readonly Canary[]; readonly selections: Selections } {
  const byName = new Map(readers.map((reader) => [nameOf(reader), reader]));
  const selections = new Map<string, number>();
  const next = cohort.map((canary) => {
    const selectedAt = before.get(processOf(canary));
    if (selectedAt === undefined) return canary;
    const { startedAt = 0, content } = byName.get(nameOf(canary)) ?? {};
    if (startedAt > (canary.startedAt ?? 0) && startedAt <= selectedAt) return { ...canary, startedAt };
    if (content !== 'applied') selections.set(processOf(canary), selectedAt);
    return canary;
  });
  return { cohort: next, selections };
}
