import { ConfigModelError } from '../error.js';
import { type InstanceTraits } from '../gray/match.js';
import { isImportableName } from '../keyspace/names.js';
import { parseRef } from '../keyspace/namespace-ref.js';
import { type ConfigTree, type ConfigValue, isList, isTree } from '../value.js';
import { type CanaryJob, canaryJobsOf } from './canary-jobs.js';
import { type Coordination, coordinationField, coordinationOf } from './coordination.js';
import { healthOf, type InstanceHealth } from './instance-health.js';
import { type InstanceOutcome, outcomeOf } from './instance-outcome.js';
import { isShortString, type LocalSource, localSourcesOf, sourceLimits } from './local-sources.js';
import { finishedWorkOf, type RouteCounts } from './request-counts.js';
import { type RotatedPath, rotatedOf } from './rotated-path.js';
import { RowReader, rowVersion } from './row-reader.js';

/** The source of an instance's configuration. */
export type ReleaseSource = 'live' | 'cache' | 'pinned';

/** The release of a namespace that another one extends. */
export interface ExtendedRelease {
  readonly release: bigint;
  readonly sha256: string;
  /** The gray rule that selected the release. */
  readonly gray?: string;
  /** Why the inherited values are missing (the release is 0n then) or out of date. */
  readonly error?: string;
  /** The inherited paths among those of {@link AppliedRelease.awaitsRestart}. */
  readonly awaitsRestart?: readonly string[];
  /** The inherited paths among those of {@link AppliedRelease.changedSinceStartup}. */
  readonly changedSinceStartup?: readonly string[];
  readonly outcome?: InstanceOutcome;
  readonly rotated?: readonly RotatedPath[];
}

/** The configuration that an instance keeps while it rejects a newer one. */
export interface KeptRelease extends Omit<
  ExtendedRelease,
  'error' | 'awaitsRestart' | 'changedSinceStartup' | 'outcome' | 'rotated'
> {
  readonly extends?: ReadonlyMap<string, ExtendedRelease>;
}

/** A configuration from which an instance has only some paths. */
export interface HeldRelease extends KeptRelease {
  /** Without escapes. */
  readonly paths: readonly string[];
  /** Set for restart-only paths. Otherwise, their config class has accepted a release that another one rejects. */
  readonly isStartup?: true;
}

/** The report of an instance about one namespace. */
export interface AppliedRelease {
  readonly state: 'applied' | 'rejected' | 'missing';
  /** The release that was applied or rejected; 0n when there is none. */
  readonly release: bigint;
  readonly sha256: string;
  /** The gray rule that selected the release. */
  readonly gray?: string;
  /** The reason of a rejection. In the state `applied`, it names the inherited values that are missing. */
  readonly error?: string;
  /**
   * The namespaces whose values the error can quote, as `app/namespace`. Without this list, as in the reports of SDK
   * 0.6.0, the error can quote every namespace of the instance.
   */
  readonly quoted?: readonly string[];
  /** Set when the error can come from a validator. A config center of 0.6.0 reads it instead of `quoted`. */
  readonly isSharedError?: true;
  /**
   * What the instance runs instead of a rejected release; the oldest one if its config classes differ. Absent
   * when it runs nothing.
   */
  readonly running?: KeptRelease;
  readonly source?: ReleaseSource;
  /** The releases of the extended namespaces, by `app/namespace`. */
  readonly extends?: ReadonlyMap<string, ExtendedRelease>;
  /**
   * The namespaces whose releases caused a rejection, as `app/namespace`. Absent when it is only this one.
   */
  readonly causes?: readonly string[];
  /** Paths whose values come from another source, which takes precedence over the center. */
  readonly overridden?: readonly string[];
  /** Changed paths that keep their startup value until the process restarts. */
  readonly awaitsRestart?: readonly string[];
  /** Set when a gray release has changed one of those paths, so the instance cannot test it. */
  readonly isGrayWithheld?: true;
  /** Live variables that code has read during startup without following them. */
  readonly readAtStartup?: readonly string[];
  /** Those of them whose value has changed since. */
  readonly changedSinceStartup?: readonly string[];
  /** The values in use that no release provides. A path is in at most one source. */
  readonly local?: readonly LocalSource[];
  readonly held?: readonly HeldRelease[];
  /** Set when `local` or `held` omits paths. */
  readonly isPartial?: true;
  /** For the namespace's own release in the state `applied`; each base has its own. */
  readonly outcome?: InstanceOutcome;
  /** The paths that the namespace's own releases have changed; each base has its own. Only in the state `applied`. */
  readonly rotated?: readonly RotatedPath[];
}

/** The capability of an instance that restarts its application for a release, like `conclave run --restart`. */
export const restartCapability = 'restarts';

/**
 * The capability of an SDK that reports `stopping` before every clean end of its row. A row that another client with
 * the same id overwrites has not ended: it returns under an alias, with the same `startedAt`.
 */
export const stopCapability = 'announces-stop';

/**
 * Marks a report that comes from the preload alone. The process runs with its startup values, and may still be loading
 * the application.
 */
export const preloadCapability = 'preload';

/** Marks a report whose lease a thread renews while the application loads. That lease is no sign of life. */
export const loadingCapability = 'loading';
/** How long that thread can run. */
export const loadingMaxMs = 120_000;

/** The number of paths awaiting a restart that a report or a verdict names, and their length. */
export const restartLimits = { paths: 50, length: 200 } as const;

/** The value of an instance's key, bound to its lease. */
export interface InstanceRow {
  /** The version of `@conclave/client`. */
  readonly sdk: string;
  /** The config center derives it from `sdk`. It is never stored. */
  readonly isUnsupported?: true;
  readonly labels: Readonly<Record<string, string>>;
  readonly address: string | undefined;
  /** Keyed by `app/namespace`. */
  readonly namespaces: ReadonlyMap<string, AppliedRelease>;
  /** The start time in milliseconds since the Unix epoch. */
  readonly startedAt?: number;
  /** Absent when the application has no health check, and no handler has failed. */
  readonly health?: InstanceHealth | undefined;
  /** A restart of the application for a release that the instance has not applied. */
  readonly restart?: 'in-progress' | 'failed' | undefined;
  /** Set until the application is up. */
  readonly starting?: true | undefined;
  /** Distinguishes a clean shutdown from a crash. */
  readonly stopping?: true | undefined;
  /** Set with `stopping` when no signal has asked the process to stop, as for a task that has done its work. */
  readonly finished?: true | undefined;
  /** Set with `finished`: its work other than requests, which is the past of its build's next tasks. */
  readonly finishedWork?: readonly RouteCounts[] | undefined;
  /** Set just before a client that has failed deletes its row. Other unannounced rows end up to a TTL after their process. */
  readonly crashed?: true | undefined;
  /** Scope, lock leases and declared names. Absent for instances that use none. */
  readonly coordination?: Coordination | undefined;
  /** Only while the instance has a gray release. */
  readonly jobs?: readonly CanaryJob[] | undefined;
  /** Present once the client has shared its id with another one. Its key has one of these two names. */
  readonly sharedId?: { readonly instanceId: string; readonly alias: string };
  /** The optional protocols that the SDK implements, such as `preflight`. */
  readonly capabilities?: readonly string[];
  /** Identifies the application's code. */
  readonly build?: string;
  /** Identifies the main script, across builds. */
  readonly script?: string | undefined;
  /** The IDs of the configured app keys and data keys. Absent without keys. */
  readonly keyIds?: readonly string[];
}

/** The traits by which the client of a row chooses its gray release. @param instance the name in its key. */
export function reportedTraits(instance: string, { labels, address, sharedId }: InstanceRow): InstanceTraits {
  return { instanceId: instance, labels, address, ...sharedId };
}

export function encodeInstance(row: InstanceRow): string {
  const { sdk, labels, address, startedAt, sharedId } = row;
  const namespaces = [...row.namespaces].map(([name, applied]) => [
    name,
    {
      ...releaseFields(applied),
      running: applied.running && releaseFields(applied.running),
      held: applied.held?.map(releaseFields),
    },
  ]);
  return JSON.stringify({
    version: rowVersion,
    sdk,
    labels,
    ...(address === undefined ? {} : { address }),
    namespaces: Object.fromEntries(namespaces) as object,
    startedAt,
    health: row.health,
    restart: row.restart,
    jobs: row.jobs,
    starting: row.starting,
    stopping: row.stopping,
    finished: row.finished,
    finishedWork: row.finishedWork,
    crashed: row.crashed,
    sharedId,
    capabilities: row.capabilities,
    build: row.build,
    script: row.script,
    keyIds: row.keyIds?.length === 0 ? undefined : row.keyIds,
    coordination: coordinationField(row.coordination),
  });
}

function releaseFields(kept: KeptRelease): object {
  return { ...kept, release: kept.release.toString(), extends: extendsField(kept.extends) };
}

function extendsField(below: AppliedRelease['extends']): object | undefined {
  if (below === undefined || below.size === 0) return undefined;
  return Object.fromEntries(
    [...below].map(([name, { release, ...rest }]) => [name, { release: release.toString(), ...rest }]),
  );
}

/** @throws ConfigModelError `invalid-row`, `newer-format`. */
export function decodeInstance(text: string): InstanceRow {
  const row = RowReader.open(text, 'the instance report');
  const namespaces = new Map<string, AppliedRelease>();
  for (const [name, applied] of Object.entries(row.object('namespaces'))) {
    if (!isRef(name)) continue;
    if (!isTree(applied)) throw row.wrong(`namespaces.${name}`, 'an object');
    const { state } = applied;
    if (state !== 'applied' && state !== 'rejected' && state !== 'missing')
      throw row.wrong(`namespaces.${name}.state`, 'applied, rejected or missing');
    namespaces.set(name, {
      state,
      ...releaseOf(name, applied),
      ...detailsOf(name, applied),
    });
  }
  const coordination = coordinationOf(row.raw('coordination'));
  const restart = row.raw('restart');
  return {
    sdk: row.string('sdk'),
    labels: labelsOf(row),
    address: row.optionalString('address'),
    namespaces,
    ...(row.has('startedAt') ? { startedAt: startedAtOf(row) } : {}),
    ...healthOf(row.raw('health')),
    ...canaryJobsOf(row.raw('jobs')),
    ...(restart === 'in-progress' || restart === 'failed' ? { restart } : {}),
    ...(row.raw('starting') === true ? { starting: true } : {}),
    ...(row.raw('stopping') === true ? { stopping: true } : {}),
    ...(row.raw('finished') === true ? { finished: true } : {}),
    ...finishedWorkOf(row.raw('finishedWork')),
    ...(row.raw('crashed') === true ? { crashed: true } : {}),
    ...(row.has('sharedId') ? sharedIdOf(row.object('sharedId')) : {}),
    ...(coordination === undefined ? {} : { coordination }),
    ...(row.has('capabilities') ? { capabilities: row.strings('capabilities') } : {}),
    ...(row.has('keyIds') ? { keyIds: row.strings('keyIds') } : {}),
    ...(row.has('build') ? { build: row.string('build') } : {}),
    ...(row.has('script') ? { script: row.string('script').slice(0, scriptMax) } : {}),
  };
}

/** Applications without type checks also pass numbers and booleans as labels. */
function labelsOf(row: RowReader): InstanceRow['labels'] {
  return Object.fromEntries(
    Object.entries(row.object('labels')).map(([name, value]) => {
      if (typeof value === 'object' && value !== null) throw row.wrong(`labels.${name}`, 'a string');
      return [name, String(value)];
    }),
  );
}

/** The center stores it in the rows of verdicts. */
const scriptMax = 32;

/** Formatting a later time throws. */
const timeMax = 8.64e15;

function startedAtOf(row: RowReader): number {
  const startedAt = row.integer('startedAt');
  if (Math.abs(startedAt) > timeMax) throw row.wrong('startedAt', 'a time');
  return startedAt;
}

/** Apps write their own reports, and lists for all teams parse these names. So a malformed one is dropped here. */
function isRef(name: string): boolean {
  try {
    parseRef(name);
    return true;
  } catch (error) {
    if (error instanceof ConfigModelError) return false;
    throw error;
  }
}

function sharedIdOf({ instanceId, alias }: ConfigTree): Pick<InstanceRow, 'sharedId'> {
  return typeof instanceId === 'string' && isImportableName(instanceId) && typeof alias === 'string'
    ? { sharedId: { instanceId, alias } }
    : {};
}

/** A larger number has no key. */
function isReleaseNumber(text: string): boolean {
  return /^\d{1,20}$/.test(text) && BigInt(text) < 2n ** 64n;
}

function releaseOf(name: string, { release, sha256, gray, error }: ConfigTree): ExtendedRelease {
  if (typeof release !== 'string' || !isReleaseNumber(release) || typeof sha256 !== 'string') {
    throw new ConfigModelError('invalid-row', `the instance report: '${name}' has no release number`);
  }
  return {
    release: BigInt(release),
    sha256,
    ...(typeof gray === 'string' ? { gray } : {}),
    ...(typeof error === 'string' ? { error } : {}),
  };
}

/** An unknown source or a malformed list is treated as absent. */
function detailsOf(name: string, applied: ConfigTree): Partial<AppliedRelease> {
  const { source, causes, quoted, overridden, running = null } = applied;
  return {
    ...(source === 'live' || source === 'cache' || source === 'pinned' ? { source } : {}),
    ...(applied['isSharedError'] === true ? { isSharedError: true } : {}),
    ...extendsOf(applied),
    ...(isTree(running) ? { running: { ...releaseOf(name, running), ...extendsOf(running) } } : {}),
    ...(isTexts(causes) ? { causes: causes.filter(isRef) } : {}),
    ...(isTexts(quoted) && quoted.every(isRef) ? { quoted } : {}),
    ...(isTexts(overridden) ? { overridden } : {}),
    ...pathListsOf(applied, ['awaitsRestart', 'readAtStartup', 'changedSinceStartup']),
    ...sourcesOf(name, applied),
    ...outcomeOf(applied['outcome']),
    ...rotatedOf(applied['rotated']),
    ...(applied['isGrayWithheld'] === true ? { isGrayWithheld: true } : {}),
  };
}

function sourcesOf(name: string, { local, held = null, isPartial }: ConfigTree): Partial<AppliedRelease> {
  const heldOf = (each: ConfigTree): HeldRelease => ({
    ...releaseOf(name, each),
    ...extendsOf(each),
    paths: isTexts(each['paths']) ? each['paths'].slice(0, sourceLimits.paths).filter(isShortString) : [],
    ...(each['isStartup'] === true && { isStartup: true }),
  });
  return {
    ...(local !== undefined && { local: localSourcesOf(local) }),
    ...(isList(held) && { held: held.slice(0, sourceLimits.releases).filter(isTree).map(heldOf) }),
    ...(isPartial === true && { isPartial }),
  };
}

function pathListsOf<Field extends keyof AppliedRelease>(
  release: ConfigTree,
  fields: readonly Field[],
): Partial<Record<Field, readonly string[]>> {
  const lists: Partial<Record<Field, readonly string[]>> = {};
  for (const field of fields) {
    const paths = release[field];
    if (isTexts(paths) && paths.length > 0)
      lists[field] = paths.slice(0, restartLimits.paths).map((path) => path.slice(0, restartLimits.length));
  }
  return lists;
}

function extendsOf({ extends: below = null }: ConfigTree): Pick<AppliedRelease, 'extends'> {
  const extended = isTree(below) ? Object.entries(below).filter(([name]) => isRef(name)) : [];
  if (extended.length === 0) return {};
  const baseOf = (name: string, base: ConfigTree): ExtendedRelease => ({
    ...releaseOf(name, base),
    ...pathListsOf(base, ['awaitsRestart', 'changedSinceStartup']),
    ...outcomeOf(base['outcome']),
    ...rotatedOf(base['rotated']),
  });
  return { extends: new Map(extended.map(([name, each]) => [name, baseOf(name, isTree(each) ? each : {})])) };
}

function isTexts(value: ConfigValue | undefined): value is readonly string[] {
  return Array.isArray(value) && value.every((item) => typeof item === 'string');
}
