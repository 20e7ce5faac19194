import { type Rotation, type RotationUse } from '@conclave/center-api';
import {
  type InstanceRow,
  leastReassuring,
  restartLimits,
  type RotatedPath,
  rotatedPathsMax,
} from '@conclave/config-model';
import { type NamespaceFilter } from './report-messages.js';
import { stateOfReport } from './report-states.js';
import { type Holds } from './rotation-holds.js';
import { type InForceByName, type Report } from './taken-releases.js';

const rotationsMax = 20;
const namedMax = 20;

export interface RotationInputs {
  /** `app/namespace`. */
  readonly name: string;
  readonly inForce: InForceByName;
  readonly readers: readonly Report[];
  /** The last reports of readers that have ended without announcing it. */
  readonly missing: readonly Report[];
  readonly holds: Holds;
  /** True for the apps whose instances the caller may know. */
  readonly isNamed: (app: string) => boolean;
  readonly canView: NamespaceFilter;
}

type Details = Pick<RotatedPath, 'copies' | 'missing' | 'errorCodes'>;
type Use = Details & { readonly state: RotationUse | 'closed' };
type Subject = Pick<Rotation, 'path' | 'release' | 'isSecret'>;

/** The paths of a namespace that a resource has followed, newest first. Without a resource, nothing could confirm anything. */
export function rotatedPaths(
  name: string,
  inForce: InForceByName,
  readers: readonly Report[],
): readonly Subject[] {
  const current = inForce.get(name)?.current?.release ?? 0n;
  const newest = new Map<string, Subject>();
  for (const { row } of readers) {
    for (const { path, release, state, isSecret } of reportedPaths(row, name)) {
      // A higher number is that of a rollout or a trial.
      const isCurrent = state !== 'no-resource' && BigInt(release) <= current;
      if (isCurrent && BigInt(release) > BigInt(newest.get(path)?.release ?? -1))
        newest.set(path, { path, release, ...(isSecret && { isSecret }) });
    }
  }
  const byAge = (a: Subject, b: Subject): number =>
    Number(BigInt(b.release) - BigInt(a.release)) || a.path.localeCompare(b.path);
  return [...newest.values()].sort(byAge).slice(0, rotationsMax);
}

/** The namespaces, as `app/namespace`, in which these instances have seen values replaced. */
export function rotatedNamespaces(readers: readonly Report[]): ReadonlySet<string> {
  const documents = readers
    .flatMap(({ row }) => [...row.namespaces])
    .flatMap(([name, applied]) => [[name, applied] as const, ...(applied.extends ?? [])]);
  return new Set(documents.flatMap(([name, { rotated }]) => (rotated === undefined ? [] : name)));
}

/** Counts the instances that may still need the value which a release has replaced. */
export function rotationOf(subject: Subject, inputs: RotationInputs): Rotation {
  const { name, readers, missing, isNamed } = inputs;
  const testedApps = new Set(
    readers.filter(({ row }) => hasTested(row, name, subject)).map(({ id }) => id.app),
  );
  const uses = [
    ...readers.map((report) => ({ id: report.id, ...checkedUseOf(report, subject, inputs, testedApps) })),
    ...missing.map(({ id }) => ({ id, state: 'missing' as const })),
  ];
  const others = uses.flatMap(({ state, ...rest }) => (state === 'closed' ? [] : { state, ...rest }));
  const open = others.filter(({ state }) => state === 'open');
  const unconfirmed = others.filter(({ state }) => state !== 'open');
  const isOwn = (app: string): boolean => name.startsWith(`${app}/`);
  const instances = [unconfirmed, open]
    .flatMap((all) => all.filter(({ id }) => isOwn(id.app) || isNamed(id.app)).slice(0, namedMax))
    .map(({ id: { app, instance }, ...use }) => ({ ...(!isOwn(app) && { app }), instance, ...use }));
  const counts = { closed: uses.length - others.length, open: open.length, unconfirmed: unconfirmed.length };
  return { ...subject, ...counts, instances };
}

function hasTested(row: InstanceRow, name: string, { path, release }: Subject): boolean {
  return reportedPaths(row, name).some(
    (each) => each.path === path && each.release === release && each.isTested,
  );
}

/** Closed resources are not enough: the new value must have worked in this app, and must be past its bake. */
function checkedUseOf(
  report: Report,
  subject: Subject,
  inputs: RotationInputs,
  testedApps: ReadonlySet<string>,
): Use {
  const { path, isSecret = false, release } = subject;
  const use = useOf(report, path, inputs);
  if (use.state !== 'closed' && use.state !== 'untested') return use;
  const hold = inputs.holds.byRelease.get(release);
  if (hold !== undefined) return { state: hold };
  const needsTest =
    use.state === 'untested' ||
    (isSecret && reportedPaths(report.row, inputs.name).some((each) => each.path === path && !each.isTested));
  if (needsTest && !testedApps.has(report.id.app)) return { ...use, state: 'untested' };
  return { state: isBaking(report, inputs) ? 'baking' : 'closed' };
}

/** The rollback of any namespace that it reads can restore a copy or an override of the replaced value. */
function isBaking(report: Report, { inForce, holds }: RotationInputs): boolean {
  return [...stateOfReport(report, inForce).taken.keys()].some((name) => {
    const current = inForce.get(name)?.current?.release ?? 0n;
    // The end of a rollout or a trial restores the values that it has replaced.
    return (
      holds.baking.has(name) ||
      reportedPaths(report.row, name).some(({ release }) => BigInt(release) > current)
    );
  });
}

function useOf(report: Report, path: string, { name, inForce, canView }: RotationInputs): Use {
  const { row } = report;
  const taken = stateOfReport(report, inForce).taken.get(name);
  if (taken?.state === 'unknown') return { state: 'older-sdk' };
  if (taken?.state !== 'applied' || taken.outcome?.cause === 'held-back') return { state: 'open' };
  const users = [...row.namespaces].flatMap(([asked, each]) =>
    asked === name || each.extends?.has(name) ? { asked, ...each } : [],
  );
  const mayHave = (paths: readonly string[] = []): boolean =>
    paths.length >= restartLimits.paths || paths.some((each) => overlaps(each, path));
  if (users.some((each) => mayHave(each.awaitsRestart) || mayHave(each.changedSinceStartup)))
    return { state: 'restart-needed' };
  if (users.some(({ overridden }) => mayHave(overridden))) return { state: 'overridden' };
  const uses = users.flatMap((user) => {
    // Another document of the same view can have changed the path since.
    const all = [user, ...(user.extends?.values() ?? [])].flatMap(({ rotated = [] }) => rotated);
    const own = all.filter((each) => overlaps(each.path, path));
    if (own.length === 0 && all.length >= rotatedPathsMax) return [{ state: 'no-resource' as const }];
    return own.map((each) => visibleUse(each, user.asked, canView));
  });
  return leastReassuring(uses) ?? { state: 'closed' };
}

function visibleUse(
  { state, copies = [], missing, errorCodes }: RotatedPath,
  requested: string,
  canView: NamespaceFilter,
): Details & Pick<RotatedPath, 'state'> {
  const visible = copies.filter(({ namespace }) => canView(namespace));
  return {
    state,
    ...(visible.length > 0 && { copies: visible }),
    ...(missing && canView(requested) && { missing }),
    ...(errorCodes && canView(requested) && { errorCodes }),
  };
}

function reportedPaths({ namespaces }: InstanceRow, name: string): readonly RotatedPath[] {
  const paths: RotatedPath[] = [];
  for (const [asked, applied] of namespaces)
    paths.push(...((asked === name ? applied : applied.extends?.get(name))?.rotated ?? []));
  return paths;
}

function overlaps(a: string, b: string): boolean {
  return a === b || a.startsWith(`${b}.`) || b.startsWith(`${a}.`);
}
