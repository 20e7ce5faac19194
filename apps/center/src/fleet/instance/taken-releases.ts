import {
  type ExtendedNamespace,
  type InstanceNamespace,
  type NumberedRelease,
  outcomeOfRelease,
  stateOfRelease,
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
  type NamespaceRef,
  outcomesCapability,
  parseRef,
  reportedTraits,
} from '@conclave/config-model';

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
  return [...report.row.namespaces].map(([name, applied]) =>
    runningNamespace(report, name, applied, inForce),
  );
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
  const shown = state === 'missing' || isOfExpected(applied, expected) ? state : 'pending';
  const isCause = applied.causes?.includes(name) ?? true;
  return {
    app,
    namespace,
    state: shown,
    ...outcomeIn(shown === 'rejected' && !isCause ? 'applied' : shown, applied, report, state === 'rejected'),
    release: release.toString(),
    ...(applied.running === undefined ? {} : { keptRelease: applied.running.release.toString() }),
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

/** The reported outcome belongs to the reported release, so it counts only while that is the expected one. */
function outcomeIn(
  state: TakenRelease['state'],
  { outcome }: ExtendedRelease,
  { row: { restart, capabilities } }: Report,
  isHeldBack: boolean,
): { readonly outcome?: InstanceOutcome } {
  if (state === 'applied' && outcome !== undefined) return { outcome };
  // A rejection has no outcomes, so its other documents would look like those of an older SDK.
  if (state === 'applied')
    return isHeldBack && capabilities?.includes(outcomesCapability) === true
      ? { outcome: { state: 'not-exercised', cause: 'held-back' } }
      : {};
  const isRestart = restart === 'failed' ? state === 'rejected' : state === 'pending';
  return restart !== undefined && isRestart ? { outcome: { state: restart, cause: 'restart' } } : {};
}

function trialOf(expected: CurrentRow | GrayRow | undefined): { readonly trial?: string } {
  const trial = expected !== undefined && 'trial' in expected ? expected.trial : undefined;
  return trial === undefined ? {} : { trial };
}

/**
 * The namespaces that a requested namespace extends, according to the release in force. Used for SDKs that do
 * not report them.
 */
function namedBelow(report: Report, name: string, inForce: InForceByName): readonly NamespaceRef[] {
  return expectedFor(inForce.get(name), report)?.extends ?? [];
}

/** True when an instance uses a namespace, directly or because another one extends it. */
export function isTaker(report: Report, name: string, inForce: InForceByName): boolean {
  const { namespaces, startedAt } = report.row;
  if (namespaces.has(name)) return true;
  for (const [asked, running] of namespaces) {
    const isBase =
      startedAt === undefined
        ? namedBelow(report, asked, inForce).some((ref) => formatRef(ref) === name)
        : running.extends?.has(name) === true;
    if (isBase) return true;
  }
  return false;
}

/** True when a release of the namespace has reached the instance. Any app can request any namespace, and be denied. */
export function hasReceived({ namespaces, startedAt }: InstanceRow, name: string): boolean {
  if (namespaces.has(name) && namespaces.get(name)?.state !== 'missing') return true;
  // An older SDK does not report its bases.
  if (startedAt === undefined) return !namespaces.has(name);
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
  if (report.row.startedAt === undefined) {
    return namedBelow(report, name, inForce).map((ref) => {
      const expected = expectedFor(inForce.get(formatRef(ref)), report);
      return { ...ref, state: 'unknown', ...trialOf(expected) };
    });
  }
  return [...(applied.extends ?? [])].map(([below, running]) => {
    const expected = expectedFor(inForce.get(below), report);
    const accepted = isRefused(below, applied) ? 'rejected' : 'applied';
    const state = isOfExpected(running, expected) ? accepted : 'pending';
    return {
      ...parseRef(below),
      state,
      ...outcomeIn(state, running, report, applied.state === 'rejected'),
      release: running.release.toString(),
      ...(running.awaitsRestart === undefined ? {} : { awaitsRestart: running.awaitsRestart }),
      ...(running.changedSinceStartup && { changedSinceStartup: running.changedSinceStartup }),
      ...trialOf(expected),
    };
  });
}

function isOfExpected({ release, sha256 }: ExtendedRelease, expected: CurrentRow | undefined): boolean {
  return expected?.release === release && expected.sha256 === sha256;
}

/** True when the instance refused a configuration because of this extended namespace. */
function isRefused(below: string, { state, causes = [] }: AppliedRelease): boolean {
  return state === 'rejected' && causes.includes(below);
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
  readonly state: InstanceNamespace['state'] | ExtendedNamespace['state'];
  readonly error?: string;
  /** The requested namespace that has the error. */
  readonly errorOf?: string;
  readonly outcome?: InstanceOutcome;
  readonly awaitsRestart?: readonly string[];
  readonly changedSinceStartup?: readonly string[];
  /** The trial whose draft the instance runs, or should run. */
  readonly trial?: string;
}

/**
 * The states from the most to the least urgent one. If an instance uses a namespace in several ways, the most
 * urgent state counts.
 */
const worstFirst = [
  'rejected',
  'failed',
  'pending',
  'in-progress',
  'missing',
  'unknown',
  'working',
  'not-exercised',
  'applied',
];

function urgencyOf({ state, outcome, awaitsRestart }: TakenRelease): number {
  const rank = worstFirst.indexOf(state === 'applied' ? (outcome?.state ?? state) : state);
  const settled = worstFirst.indexOf('working');
  // Keys that await a restart are untested, whatever has succeeded with the namespace elsewhere.
  return awaitsRestart === undefined ? rank : Math.min(rank, settled) - 0.5;
}

/** All namespaces that an instance uses, directly or because another one extends them, by `app/namespace`. */
export function takenReleases(namespaces: readonly InstanceNamespace[]): ReadonlyMap<string, TakenRelease> {
  const taken = new Map<string, TakenRelease>();
  const take = (name: string, release: TakenRelease): void => {
    const known = taken.get(name);
    const worse = known === undefined || urgencyOf(release) < urgencyOf(known) ? release : known;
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
