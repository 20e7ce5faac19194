import { type UseTest } from '../../fleet/declared/declared-use.js';
import { type Report } from '../../fleet/instance/taken-releases.js';
import { buildOf, identityOf } from '../../fleet/processes/identity.js';

/** Bounds the rollout's row. */
const buildsMax = 100;

/** By `app/namespace`. Undefined where any key can change, as with another base. */
export type ChangedPaths = ReadonlyMap<string, readonly string[] | undefined>;

/**
 * The builds that read none of a rollout's changed keys, and so cannot test them. Undefined if no build reads any: a
 * key is often released before the code that needs it, and that rollout must not fail for lack of canaries.
 */
export function unaffectedBuilds(
  reports: readonly Report[],
  changed: ChangedPaths,
  uses: UseTest,
): readonly string[] | undefined {
  const isAffected = (report: Report): boolean =>
    [...report.row.namespaces].some(([asked, { extends: bases }]) =>
      [asked, ...(bases?.keys() ?? [])].some(
        (name) => changed.has(name) && (changed.get(name)?.some((path) => uses(report, asked, path)) ?? true),
      ),
    );
  const affected = new Map<string, boolean>();
  for (const report of reports) {
    const build = buildOf(identityOf(report));
    affected.set(build, affected.get(build) === true || isAffected(report));
  }
  const unaffected = [...affected].flatMap(([build, isIt]) => (isIt ? [] : build));
  return unaffected.length === 0 || unaffected.length === affected.size
    ? undefined
    : unaffected.slice(0, buildsMax);
}
