import {
  type AppliedRelease,
  type ExtendedRelease,
  type InstanceOutcome,
  type KeptRelease,
  type ReleaseSource,
  restartLimits,
  type RotatedPath,
} from '@conclave/config-model';
import { reasonsOf, type RequestedNamespace, unparsedBases } from '../admitting/admission-state.js';
import { type ConfigSource, type DocumentView } from '../model/document-view.js';
import {
  type DocumentLayers,
  documentsOf,
  extendedNames,
  inputsOf,
} from '../receiving/effective-document.js';
import { overriddenPaths } from '../serving/environment-layer.js';
import { type LoadedRelease } from '../receiving/release-content.js';
import { type StartupRelease } from '../receiving/startup-release.js';
import { type StartupRead, type WithheldPath } from '../serving/startup-values.js';
import { type TrackedNamespace } from '../receiving/tracked-namespace.js';

export interface ReleaseContext {
  /** Finds an extended namespace. */
  readonly find: (name: string) => TrackedNamespace | undefined;
  /** Returns the paths of a view whose values come from environment variables. */
  readonly variablePaths: (view: DocumentView) => readonly string[];
  readonly withheld: (view: DocumentView) => readonly WithheldPath[];
  readonly startupReads: (view: DocumentView) => readonly StartupRead[];
  /** @param document the namespace itself, or one of its bases. */
  readonly outcome: (document: string, withheld: readonly WithheldPath[]) => InstanceOutcome;
  readonly rotated: (document: string) => readonly RotatedPath[];
  /** True when the application has a validator of all namespaces. */
  readonly hasValidators: boolean;
}

/** The maximum number of paths that a report names for one namespace. */
const pathsMax = 200;
/** The store rejects a report that is too large, and the instance would then look pending. */
const messageMax = 1_000;

const sources: Readonly<Partial<Record<ConfigSource, ReleaseSource>>> = {
  server: 'live',
  cache: 'cache',
  override: 'pinned',
};

/** Describes what this instance runs of a namespace, for its report; undefined while nothing is known. */
export function runningRelease(
  namespace: RequestedNamespace,
  context: ReleaseContext,
): AppliedRelease | undefined {
  const { running: view, failedStart } = namespace;
  const inputs = inputsOf(view);
  const source = inputs && sources[inputs.source];
  const overridden = view === undefined ? [] : [...overriddenPaths(view), ...context.variablePaths(view)];
  const paths = [...new Set(overridden)].sort().slice(0, pathsMax);
  const withheld = view === undefined ? [] : context.withheld(view);
  const reads = view === undefined ? [] : context.startupReads(view);
  const details = {
    ...(source === undefined ? {} : { source }),
    ...basesOf(namespace.decided, context.find, withheld, reads),
    ...awaited(withheld),
    ...outdated(reads),
    ...(reads.length > 0 && { readAtStartup: boundedPaths(reads) }),
    ...(withheld.some(({ isGray }) => isGray) ? { isGrayWithheld: true as const } : {}),
    ...(paths.length === 0 || source === 'pinned' ? {} : { overridden: paths }),
  };
  const rejection = namespace.rejection ?? (failedStart && namespace.rejectionFor(reasonsOf([failedStart])));
  if (rejection === undefined) {
    // Every center shows release 0 as pending. Without the namespace, the instance would count as up to date.
    if (view === undefined)
      return namespace.isValidating ? { state: 'applied', ...identityOf(undefined) } : undefined;
    const known = {
      ...identityOf(inputs?.release),
      ...details,
      ...problemsOf(namespace, details.extends, context.find),
    };
    if (!view.exists) return { state: 'missing', ...known };
    const effectOf = (document: string): Pick<AppliedRelease, 'outcome' | 'rotated'> => {
      const rotated = context.rotated(document);
      return { outcome: context.outcome(document, withheld), ...(rotated.length > 0 && { rotated }) };
    };
    const bases = [...(details.extends ?? [])].map(
      ([name, base]) => [name, { ...base, ...effectOf(name) }] as const,
    );
    return { state: 'applied', ...known, extends: new Map(bases), ...effectOf(namespace.name) };
  }
  const { release, sha256, gray, message: error } = rejection;
  const isKept = namespace.rejection !== undefined && view?.exists === true;
  return {
    state: 'rejected',
    release,
    sha256,
    ...(gray === undefined ? {} : { gray }),
    error: shortened(error),
    quoted: namespace.quoted,
    ...(context.hasValidators && namespace.rejectionReason !== undefined ? { isSharedError: true } : {}),
    ...details,
    ...causesOf(namespace),
    ...(isKept ? { running: keptRelease(inputs) } : {}),
  };
}

type ReleasedLayers = StartupRelease & Partial<Pick<DocumentLayers, 'source' | 'pinnedBases'>>;

export function keptRelease(inputs: ReleasedLayers | undefined): KeptRelease {
  return { ...identityOf(inputs?.release), ...basesOf(inputs, () => undefined) };
}

function shortened(message: string): string {
  return message.length <= messageMax ? message : `${message.slice(0, messageMax - 1)}…`;
}

function awaited(withheld: readonly WithheldPath[]): Pick<AppliedRelease, 'awaitsRestart'> {
  return withheld.length === 0 ? {} : { awaitsRestart: boundedPaths(withheld) };
}

function outdated(reads: readonly StartupRead[]): Pick<AppliedRelease, 'changedSinceStartup'> {
  const changed = reads.filter(({ outdatedIn }) => outdatedIn.length > 0);
  return changed.length === 0 ? {} : { changedSinceStartup: boundedPaths(changed) };
}

function boundedPaths(items: readonly { readonly path: string }[]): readonly string[] {
  const paths = items.map(({ path }) => path.slice(0, restartLimits.length));
  return paths.sort().slice(0, restartLimits.paths);
}

function identityOf(loaded: LoadedRelease | undefined): KeptRelease {
  if (loaded === undefined) return { release: 0n, sha256: '' };
  const { head, gray } = loaded;
  return { release: head.release, sha256: head.sha256, ...(gray === undefined ? {} : { gray }) };
}

/** Lists every base. One whose values are missing has release 0, so that it never looks applied. */
function basesOf(
  inputs: ReleasedLayers | undefined,
  find: ReleaseContext['find'],
  withheld: readonly WithheldPath[] = [],
  reads: readonly StartupRead[] = [],
): Pick<KeptRelease, 'extends'> {
  const bases = extendedNames(inputs?.release).map((name): [string, ExtendedRelease] => {
    const loaded = inputs?.below.find((layer) => layer.name === name)?.release;
    const base = find(name);
    const absence = inputs?.source === 'cache' ? 'it is not in the cache' : 'it has no release';
    const problem = base === undefined ? undefined : (problemOf(base) ?? (loaded ? undefined : absence));
    const error = inputs?.pinnedBases?.has(name) === true ? 'a pinned document replaces it' : problem;
    const isInherited = ({ origin }: Pick<WithheldPath, 'origin'>): boolean => origin === name;
    const inherited = { ...awaited(withheld.filter(isInherited)), ...outdated(reads.filter(isInherited)) };
    return [
      name,
      { ...identityOf(loaded), ...inherited, ...(error === undefined ? {} : { error: shortened(error) }) },
    ];
  });
  return bases.length === 0 ? {} : { extends: new Map(bases) };
}

function problemOf({ failure, live, keptNotice }: TrackedNamespace): string | undefined {
  if (failure !== undefined) return `it cannot be read: ${failure.message}`;
  if (keptNotice !== undefined) return keptNotice;
  return live?.rejected && `its release ${live.rejected.release} was rejected: ${live.rejected.message}`;
}

function problemsOf(
  { watch, source }: RequestedNamespace,
  bases: KeptRelease['extends'],
  find: ReleaseContext['find'],
): Pick<AppliedRelease, 'error' | 'quoted'> {
  const incomplete = [...(bases ?? [])].flatMap(([name, { release, error }]) =>
    error === undefined
      ? []
      : [`values inherited from ${name} are ${release === 0n ? 'missing' : 'out of date'}, because ${error}`],
  );
  const kept = source === 'server' && watch.keptNotice !== undefined ? [watch.keptNotice] : [];
  const problems = [...kept, ...incomplete];
  if (problems.length === 0) return {};
  return { error: shortened(problems.join('; ')), quoted: [watch.name, ...unparsedBases(watch, find)] };
}

/**
 * The documents that are new in this view. The list is left out when only the namespace's own document is
 * new.
 */
function causesOf({
  name,
  decided,
  passed,
  storeRejection,
}: RequestedNamespace): Pick<AppliedRelease, 'causes'> {
  if (storeRejection !== undefined) return {};
  const known = new Set(documentsOf(passed).map(({ release }) => release));
  const causes = documentsOf(decided).flatMap((each) => (known.has(each.release) ? [] : each.name));
  return causes.length === 0 || (causes.length === 1 && causes[0] === name) ? {} : { causes };
}
