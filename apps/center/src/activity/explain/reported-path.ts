import { type ExplainedValue, type SourcedValue } from '@conclave/center-api';
import {
  type AppliedRelease,
  type InstanceRow,
  type KeptRelease,
  sourceLimits,
} from '@conclave/config-model';
import { type Finding } from './configuration.js';
import { noRelease } from './release-heads.js';

export interface RunningRelease extends KeptRelease {
  /** Set when the report does not name the release. */
  readonly isUnknown?: true;
}

/** What a report says about one path. */
export interface ReportedPath {
  readonly release: RunningRelease;
  /** It takes precedence over the release. */
  readonly local: SourcedValue | undefined;
  readonly isCached: boolean;
  /** The cause, should the released value differ from the expected one. Unknown for an unsupported instance. */
  readonly cause: ExplainedValue['cause'];
  readonly startupRead: ExplainedValue['startupRead'];
}

const unknownRelease: RunningRelease = { ...noRelease, isUnknown: true };

/** The release that provides all paths for which the report has nothing more specific. */
export function runningRelease(row: InstanceRow, applied: AppliedRelease): RunningRelease {
  const { state, release, source, running } = applied;
  if (row.isUnsupported) return unknownRelease;
  if (source === 'pinned') return noRelease;
  if (state === 'rejected') return running ?? noRelease;
  // The instance is still validating its first release.
  if (state === 'applied' && release === 0n) return unknownRelease;
  return applied;
}

/** @param path without escapes. */
export function reportedPath(row: InstanceRow, applied: AppliedRelease, path: string): ReportedPath {
  const isComplete = applied.isPartial !== true;
  const local = localValue(applied, path) ?? (isComplete ? undefined : unnamedOverride(applied, path));
  const held = applied.held?.find(({ paths }) => paths.includes(path));
  const isStartup = held
    ? held.isStartup === true
    : !isComplete && applied.awaitsRestart?.includes(path) === true;
  const release = held ?? (isStartup ? unknownRelease : runningRelease(row, applied));
  const behind = row.isUnsupported ? undefined : applied.state === 'rejected' ? 'rejected' : 'pending';
  return {
    release,
    local,
    isCached: applied.source === 'cache' && held === undefined,
    cause: applied.source === 'pinned' ? 'overridden' : isStartup ? 'restart-needed' : behind,
    startupRead: startupReadOf(applied, path),
  };
}

function startupReadOf(applied: AppliedRelease, path: string): ExplainedValue['startupRead'] {
  if (applied.changedSinceStartup?.includes(path) === true) return 'changed';
  return applied.readAtStartup?.includes(path) === true ? 'unchanged' : undefined;
}

function localValue({ local = [] }: AppliedRelease, path: string): SourcedValue | undefined {
  for (const { kind, name, values } of local) {
    const entry = values.find((each) => each[0] === path);
    if (entry === undefined) continue;
    const [, value] = entry;
    if (value === null) return {};
    return { ...(value === undefined ? { withheld: 'not-reported' } : { value }), source: { kind, name } };
  }
  return undefined;
}

function unnamedOverride(
  { source, overridden = [] }: AppliedRelease,
  path: string,
): SourcedValue | undefined {
  if (source === 'pinned') return { withheld: 'not-reported', source: { kind: 'file' } };
  const isListed = overridden
    .slice(0, sourceLimits.paths)
    .some((at) => at === path || path.startsWith(`${at}.`));
  return isListed ? { withheld: 'not-reported', source: { kind: 'local' } } : undefined;
}

/**
 * The value that wins, and whether a local source displaces the released one.
 *
 * @param released the path's value in `reported.release`.
 */
export function winnerOf(
  { local, isCached }: ReportedPath,
  released: Finding,
  showsLocal: boolean,
): { readonly finding: Finding; readonly isOverridden: boolean } {
  if (local === undefined) {
    const { source } = released;
    return {
      finding: isCached && source ? { ...released, source: { ...source, kind: 'cache' } } : released,
      isOverridden: false,
    };
  }
  const { source } = local;
  return {
    finding:
      showsLocal || source === undefined ? local : { withheld: 'hidden', source: { kind: source.kind } },
    // A default can win over a release only where the override file has removed the value.
    isOverridden: source?.kind !== 'default' || released.value !== undefined,
  };
}

/** Equal for releases that give the same values from the same sources. */
export function identityOf({ release, sha256, gray, isUnknown, extends: bases }: RunningRelease): string {
  let identity = `${release} ${sha256} ${gray} ${isUnknown}`;
  for (const [name, base] of bases ?? []) identity += `\n${name} ${base.release} ${base.sha256} ${base.gray}`;
  return identity;
}
