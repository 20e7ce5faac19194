import {
  type ExtendedNamespace,
  type InstanceNamespace,
  type NumberedRelease,
  outcomeOfRelease,
  stateOfRelease,
  urgencyOf,
} from '@conclave/center-api';
import {
  type AppliedRelease,
  chooseGray,
  type CurrentRow,
  type ExtendedRelease,
  formatRef,
  type GrayRow,
  type InstanceId,
  type InstanceOutcome,
  type InstanceRow,
  parseRef,
  reportedTraits,
} from '@conclave/config-model';
import { compareRelease } from './reported-releases.js';

/** The current release and the gray releases of one namespace. */
export interface InForceRows {
  readonly current: CurrentRow | undefined;
  readonly gray: ReadonlyMap<string, GrayRow>;
}

/** Keyed by `app/namespace`. */
export type InForceByName = ReadonlyMap<string, InForceRows>;

/** The last report of an instance. */
export interface Report {
  readonly id: InstanceId;
  readonly row: InstanceRow;
}

/**
 * Compares the report of an instance with the releases that it should run. The result has the namespaces that
 * the instance has requested.
 */
export function runningNamespaces(report: Report, inForce: InForceByName): readonly InstanceNamespace[] {
  const describe = report.row.isUnsupported ? unknownNamespace : runningNamespace;
  return [...report.row.namespaces].map(([name, applied]) => describe(report, name, applied, inForce));
}

function runningNamespace(
  report: Report,
  name: string,
  applied: AppliedRelease,
  inForce: InForceByName,
): InstanceNamespace {
  const { state, release, gray, error, source, overridden, awaitsRestart, changedSinceStartup } = applied;
  const expected = expectedFor(inForce.get(name), report);
  const below = extendedNamespaces(report, name, applied, inForce);
  const { app, namespace } = parseRef(name);
  const compared = compareRelease(report.row, { name, running: applied, asked: name, applied }, expected);
  return {
    app,
    namespace,
    state: compared.state === 'pending' ? 'pending' : state,
    ...(compared.outcome && { outcome: compared.outcome }),
    release: release.toString(),
    ...keptOf(applied.running),
    ...(gray === undefined ? {} : { gray }),
    ...(error === undefined ? {} : { error }),
    ...(applied.causes === undefined ? {} : { causes: causesOf(name, applied) }),
    ...(source === undefined ? {} : { source }),
    ...(below.length === 0 ? {} : { extends: below }),
    ...(overridden === undefined ? {} : { overridden }),
    ...(awaitsRestart === undefined ? {} : { awaitsRestart }),
    ...(changedSinceStartup && { changedSinceStartup }),
    ...trialOf(expected),
  };
}

function keptOf(kept: ExtendedRelease | undefined): Pick<InstanceNamespace, 'keptRelease' | 'keepsDraft'> {
  if (kept === undefined) return {};
  return { keptRelease: kept.release.toString(), ...(kept.gray !== undefined && { keepsDraft: true }) };
}

function trialOf(expected: CurrentRow | GrayRow | undefined): { readonly trial?: string } {
  const trial = expected !== undefined && 'trial' in expected ? expected.trial : undefined;
  return trial === undefined ? {} : { trial };
}

function unknownNamespace(
  report: Report,
  name: string,
  applied: AppliedRelease,
  inForce: InForceByName,
): InstanceNamespace {
  const bases = possibleBases(report, name, inForce).map((base): ExtendedNamespace => ({
    ...parseRef(base),
    state: 'unknown',
  }));
  return {
    ...parseRef(name),
    state: 'unknown',
    release: applied.release.toString(),
    ...(bases.length > 0 && { extends: bases }),
  };
}

/** An unsupported instance may use more bases than it reports, so those of its expected release count too. */
function possibleBases(report: Report, name: string, inForce: InForceByName): readonly string[] {
  const reported = report.row.namespaces.get(name)?.extends?.keys() ?? [];
  const expected = expectedFor(inForce.get(name), report)?.extends ?? [];
  return [...new Set([...reported, ...expected.map(formatRef)])];
}

/** True when an instance uses a namespace, directly or because another one extends it. */
export function isTaker(report: Report, name: string, inForce: InForceByName): boolean {
  const { namespaces, isUnsupported } = report.row;
  if (namespaces.has(name)) return true;
  for (const [asked, running] of namespaces) {
    const isBase = isUnsupported
      ? possibleBases(report, asked, inForce).includes(name)
      : running.extends?.has(name) === true;
    if (isBase) return true;
  }
  return false;
}

/** True when a release of the namespace has reached the instance. Any app can request any namespace, and be denied. */
export function hasReceived({ namespaces, isUnsupported }: InstanceRow, name: string): boolean {
  if (namespaces.has(name) && namespaces.get(name)?.state !== 'missing') return true;
  // An unsupported instance may not report its bases, so it counts as having received them.
  if (isUnsupported && !namespaces.has(name)) return true;
  for (const running of namespaces.values())
    if ((running.extends?.get(name)?.release ?? 0n) > 0n) return true;
  return false;
}

function extendedNamespaces(
  report: Report,
  name: string,
  applied: AppliedRelease,
  inForce: InForceByName,
): readonly ExtendedNamespace[] {
  return [...(applied.extends ?? [])].map(([below, running]) => {
    const expected = expectedFor(inForce.get(below), report);
    const { state, outcome } = compareRelease(
      report.row,
      { name: below, running, asked: name, applied },
      expected,
    );
    return {
      ...parseRef(below),
      state: state === 'missing' ? 'pending' : state,
      ...(outcome && { outcome }),
      release: running.release.toString(),
      ...(running.gray !== undefined && { gray: running.gray }),
      ...keptOf(applied.running?.extends?.get(below)),
      ...(running.awaitsRestart === undefined ? {} : { awaitsRestart: running.awaitsRestart }),
      ...(running.changedSinceStartup && { changedSinceStartup: running.changedSinceStartup }),
      ...trialOf(expected),
    };
  });
}

function causesOf(
  name: string,
  { causes = [], release, extends: below }: AppliedRelease,
): readonly NumberedRelease[] {
  return causes.map((cause) => {
    const number = cause === name ? release : (below?.get(cause)?.release ?? 0n);
    return { ...parseRef(cause), release: number.toString() };
  });
}

/** The release that an instance should run: that of a matching gray rule, otherwise the current one. */
function expectedFor(
  inForce: InForceRows | undefined,
  { id, row }: Report,
): CurrentRow | GrayRow | undefined {
  if (inForce === undefined) return undefined;
  return chooseGray(inForce.gray, reportedTraits(id.instance, row))?.row ?? inForce.current;
}

/** The state of one namespace on one instance. */
export interface TakenRelease {
  readonly state: InstanceNamespace['state'];
  readonly error?: string;
  /** The requested namespace that has the error. */
  readonly errorOf?: string;
  readonly outcome?: InstanceOutcome;
  readonly awaitsRestart?: readonly string[];
  readonly changedSinceStartup?: readonly string[];
  /** The trial whose draft the instance runs, or should run. */
  readonly trial?: string;
}

const settledRank = urgencyOf({ state: 'applied', outcome: { state: 'working' } });

/** If an instance uses a namespace in several ways, the most urgent one counts. */
function rankOf(release: TakenRelease): number {
  const rank = urgencyOf(release);
  // Keys that await a restart are untested, whatever has succeeded with the namespace elsewhere.
  return release.awaitsRestart === undefined ? rank : Math.min(rank, settledRank) - 0.5;
}

/** All namespaces that an instance uses, directly or because another one extends them, by `app/namespace`. */
export function takenReleases(namespaces: readonly InstanceNamespace[]): ReadonlyMap<string, TakenRelease> {
  const taken = new Map<string, TakenRelease>();
  const take = (name: string, release: TakenRelease): void => {
    const known = taken.get(name);
    const worse = known === undefined || rankOf(release) < rankOf(known) ? release : known;
    const changedSinceStartup = known?.changedSinceStartup ?? release.changedSinceStartup;
    taken.set(name, changedSinceStartup ? { ...worse, changedSinceStartup } : worse);
  };
  for (const running of namespaces) {
    const why = running.error === undefined ? {} : { error: running.error, errorOf: formatRef(running) };
    for (const { app, namespace, trial, awaitsRestart, changedSinceStartup } of [
      running,
      ...(running.extends ?? []),
    ]) {
      const ref = { app, namespace };
      const state = stateOfRelease(running, ref);
      const tried = trial === undefined ? {} : { trial };
      const outcome = outcomeOfRelease(running, ref);
      take(formatRef(ref), {
        state,
        ...(outcome && { outcome }),
        ...(state === 'rejected' ? why : {}),
        ...tried,
        ...(awaitsRestart && { awaitsRestart }),
        ...(changedSinceStartup && { changedSinceStartup }),
      });
    }
  }
  return taken;
}
