import {
  type Instance,
  type InstanceNamespace,
  instanceProblems,
  instanceState,
  type MissingReader,
  type Progress,
} from '@conclave/center-api';
import {
  type CurrentRow,
  formatRef,
  type GrayRow,
  type InstanceId,
  type InstanceRow,
  type NamespaceId,
  type NamespaceRef,
  parseRef,
} from '@conclave/config-model';
import { Injectable } from '@nestjs/common';
import { append } from '../../platform/namespace/link-graph.js';
import { CenterClock } from '../../platform/runtime/runtime.js';
import { LastResults } from '../../platform/store/last-results.js';
import { type LiveRow, LiveRows, ofKind } from '../../platform/store/live-rows.js';
import { PublicNamespaces, type PublicRefs } from '../../platform/store/public-namespaces.js';
import { Readership } from '../../platform/store/readership.js';
import { releaseIdOf } from './failed-starts.js';
import { FleetRows } from './fleet-rows.js';
import { missingReaders } from './missing-readers.js';
import { type MissingReport, namesOf } from './missing-report.js';
import { type InstanceScope, progressOf } from './progress.js';
import { messageSources, type NamespaceFilter, shownMessage } from './report-messages.js';
import { stateOfReport } from './report-states.js';
import { RotationHolds } from './rotation-holds.js';
import { rotatedNamespaces, rotatedPaths, rotationOf } from './rotations.js';
import {
  hasReceived,
  type InForceByName,
  isTaker,
  type Report,
  type TakenRelease,
} from './taken-releases.js';
import { type Troubles, troublesOf } from './troubles.js';

/** An instance that uses namespaces, directly or because another one extends them. */
export interface ReaderReport extends Report {
  /**
   * Those of the namespaces that its app may read. It has received the others anyway: authentication is disabled,
   * root has extended its token, or they were shared before.
   */
  readonly shared: readonly string[];
}

export interface InstanceFilter {
  readonly missing?: boolean;
  readonly problems?: boolean;
}

/** Selects apps by name. */
type AppFilter = (app: string) => boolean;

/** The running instances, with the releases that they report. */
@Injectable()
export class Instances {
  /** Grouping the current rows is most of the cost of a small request, so it is done once for each view. */
  private readonly inForceByView = new WeakMap<object, ReadonlyMap<string, InForceByName>>();
  private readonly reported = new LastResults<readonly Report[]>();
  private readonly byApp = new LastResults<ReadonlyMap<string, readonly Report[]>>();
  private readonly subscribers = new LastResults<ReadonlyMap<string, readonly Report[]>>();
  private readonly publicReaders = new WeakMap<readonly Report[], readonly Report[]>();
  private readonly troubled = new LastResults<Troubles>();

  constructor(
    private readonly rows: LiveRows,
    private readonly readership: Readership,
    private readonly fleet: FleetRows,
    private readonly publics: PublicNamespaces,
    private readonly clock: CenterClock,
    private readonly holds: RotationHolds,
  ) {}

  /**
   * The reports of these apps' running instances, followed by those of the missing ones if requested.
   *
   * @param problems leaves out the instances that are up to date.
   */
  async select(
    { env, app }: { readonly env: string; readonly app: string | undefined },
    isListed: AppFilter,
    { missing: withMissing = false, problems = false }: InstanceFilter,
  ): Promise<readonly Report[]> {
    const reports = await this.reports(env);
    const isSelected = ({ id }: Report): boolean => id.app === (app ?? id.app) && isListed(id.app);
    const reportsOf = (name: string): readonly Report[] =>
      this.byApp.of(env, [reports], () => reportsByApp(reports)).get(name) ?? [];
    const candidates = problems
      ? (await this.troubles(env)).reports
      : app === undefined
        ? reports
        : reportsOf(app);
    const running = candidates.filter(isSelected);
    const missing = withMissing ? (await this.fleet.missing(env)).filter(isSelected) : [];
    if (missing.length === 0) return running;
    const names = new Map<string, readonly string[]>();
    for (const owner of new Set(missing.map(({ id }) => id.app)))
      names.set(owner, reportsOf(owner).flatMap(namesOf));
    return [...running, ...missing.filter(({ id }) => names.get(id.app)?.includes(id.instance) !== true)];
  }

  /** @param canView default: all namespaces. */
  async describe(
    env: string,
    reports: readonly (Report | MissingReport)[],
    canView?: NamespaceFilter,
  ): Promise<readonly Instance[]> {
    const inForce = await this.inForce(env);
    return reports.map((report) => {
      const last = stateOfReport(report, inForce).instance;
      const instance: Instance =
        'since' in report ? { ...last, missingSince: report.since, state: 'missing' } : last;
      return canView === undefined ? instance : scopedInstance(instance, report.row, canView);
    });
  }

  /**
   * The instances that a release of these namespaces affects. One that was denied them is not among them.
   *
   * @param reports default: those of all running instances.
   */
  async readers(
    env: string,
    refs: readonly NamespaceRef[],
    reports?: readonly Report[],
  ): Promise<readonly ReaderReport[]> {
    const all = reports ?? (await this.reports(env));
    const inForce = await this.inForce(env);
    const found = new Map<Report, Report & { readonly shared: string[] }>();
    for (const { app, namespace } of refs) {
      const name = formatRef({ app, namespace });
      const { readers, allowed } = await this.readersOf({ env, app, namespace }, all, inForce);
      for (const report of readers) {
        // In Node.js 20, a spread with a further property is several times slower.
        const reader = found.get(report) ?? Object.assign({}, report, { shared: [] as string[] });
        found.set(report, reader);
        if (allowed.has(report.id.app)) reader.shared.push(name);
      }
    }
    return [...found.values()];
  }

  /**
   * All namespaces that an instance uses, by `app/namespace`; undefined when the instance is not running.
   *
   * @param canView without it, errors are left out.
   */
  async taken(
    { env, app, instance }: InstanceId,
    canView?: NamespaceFilter,
  ): Promise<ReadonlyMap<string, TakenRelease> | undefined> {
    const reports = await this.reports(env);
    const report = reports.find(({ id }) => id.app === app && id.instance === instance);
    if (report === undefined) return undefined;
    const { taken } = stateOfReport(report, await this.inForce(env));
    const scoped = ({ error, errorOf = '', ...rest }: TakenRelease): TakenRelease =>
      error === undefined || canView === undefined
        ? rest
        : { ...rest, error: shownMessage(error, messageSources(report.row, errorOf), canView) };
    return new Map([...taken].map(([name, release]) => [name, scoped(release)]));
  }

  /** True when it has accepted its releases and is healthy. An outcome that is still in progress is no incident. */
  async isUntroubled(report: Report): Promise<boolean> {
    const { instance, taken } = stateOfReport(report, await this.inForce(report.id.env));
    const problems = instanceProblems(instance).filter(
      (each) => each !== 'pending' && each !== 'restart-needed',
    );
    return problems.length === 0 && ![...taken.values()].some(({ state }) => state === 'pending');
  }

  /** @param reports default: those of all running instances. */
  async progress(id: NamespaceId, scope: InstanceScope, reports?: readonly Report[]): Promise<Progress> {
    const readers = await this.readers(id.env, [id], reports);
    return this.progressAmong(id, await this.inForce(id.env), readers, scope);
  }

  async missingReaders(id: NamespaceId, { isNamed }: InstanceScope): Promise<readonly MissingReader[]> {
    const ended = await this.vanished(id.env);
    if (ended.length === 0) return [];
    const inForce = await this.inForce(id.env);
    const { readers } = await this.readersOf(id, ended, inForce);
    return missingReaders(id, inForce, readers, { isNamed, now: this.clock.wall() });
  }

  /** Compares every report once for each change of the reports or releases. It is not scoped. */
  async troubles(env: string): Promise<Troubles> {
    const [reports, inForce] = [await this.reports(env), await this.inForce(env)];
    return this.troubled.of(env, [reports, inForce], () => troublesOf(reports, inForce));
  }

  /** As `app/namespace`: those whose progress can show a problem. It is not scoped. */
  async troubledNames(env: string): Promise<ReadonlySet<string>> {
    const failed = await this.fleet.failedStarts(env);
    return new Set([...(await this.troubles(env)).namespaces, ...failed.map(({ name }) => name)]);
  }

  /**
   * The progress of namespaces with a current release.
   *
   * @param names as `app/namespace`; default: all.
   */
  async allProgress(
    env: string,
    isListed: (ref: NamespaceRef) => boolean,
    scope: InstanceScope,
    names?: ReadonlySet<string>,
  ): Promise<readonly Progress[]> {
    const inForce = await this.inForce(env);
    const reports = await this.reports(env);
    const refs = [...inForce.keys()]
      .filter((name) => names?.has(name) !== false)
      .map(parseRef)
      .filter(isListed);
    if (refs.length === 0) return [];
    const users = this.subscribers.of(env, [reports, inForce], () => reportsByName(reports, inForce));
    const publics = await this.publics.read();
    const all = refs.map(async (ref) => {
      const readers = await this.subscribedReaders(
        { env, ...ref },
        users.get(formatRef(ref)) ?? [],
        inForce,
        publics,
      );
      return this.progressAmong({ env, ...ref }, inForce, readers, scope);
    });
    return Promise.all(all);
  }

  /** The last report of every running instance. */
  async reports(env: string): Promise<readonly Report[]> {
    const rows = await this.rows.read('instances');
    return this.reported.of(env, [rows], () =>
      ofKind(rows, 'instance')
        .filter(({ key }) => key.id.env === env)
        .map(({ key, row }) => ({ id: key.id, row })),
    );
  }

  private async progressAmong(
    id: NamespaceId,
    inForce: InForceByName,
    readers: readonly Report[],
    scope: InstanceScope,
  ): Promise<Progress> {
    const failedStarts = await this.failedStarts(id, inForce);
    const progress = {
      ...progressOf(id, inForce, readers, scope),
      ...(failedStarts > 0 && { failedStarts }),
    };
    const name = formatRef(id);
    const paths = rotatedPaths(name, inForce, readers);
    if (paths.length === 0) return progress;
    const { readers: missing } = await this.readersOf(id, await this.vanished(id.env), inForce);
    const holds = await this.holds.of(id, paths, rotatedNamespaces(readers), inForce);
    const inputs = { name, inForce, readers, missing, holds, ...scope };
    return { ...progress, rotations: paths.map((path) => rotationOf(path, inputs)) };
  }

  /** Reports are untrusted, so it counts only apps that may read the namespace. */
  private async failedStarts(id: NamespaceId, inForce: InForceByName): Promise<number> {
    const name = formatRef(id);
    const current = inForce.get(name)?.current;
    const records = (await this.fleet.failedStarts(id.env)).filter(
      (each) => each.name === name && each.release === (current && releaseIdOf(current)),
    );
    if (records.length === 0) return 0;
    const allowed = await this.readership.among(
      id,
      records.map(({ app }) => app),
    );
    return records.flatMap(({ app, processes }) => (allowed.has(app) ? processes : [])).length;
  }

  /** The missing instances, from the moment at which their report ends. A frozen process keeps its connections. */
  private async vanished(env: string): Promise<readonly MissingReport[]> {
    const ended = [...this.fleet.unrecorded(), ...(await this.fleet.missing(env))].filter(
      ({ id }) => id.env === env,
    );
    if (ended.length === 0) return [];
    const byName = new Map(ended.map((report) => [`${report.id.app}/${report.id.instance}`, report]));
    for (const report of await this.reports(env))
      for (const name of namesOf(report)) byName.delete(`${report.id.app}/${name}`);
    return [...byName.values()];
  }

  /** @param users from `subscribers`, so the array is the same until a report or a release changes. */
  private async subscribedReaders(
    id: NamespaceId,
    users: readonly Report[],
    inForce: InForceByName,
    publics: PublicRefs,
  ): Promise<readonly Report[]> {
    // The readers of a private namespace also depend on decisions and tokens, which are not watched.
    const isPublic = publics.has(formatRef(id));
    const known = isPublic ? this.publicReaders.get(users) : undefined;
    const readers = known ?? (await this.readersOf(id, users, inForce)).readers;
    if (isPublic && publics === (await this.publics.read())) this.publicReaders.set(users, readers);
    return readers;
  }

  /** `allowed` has the apps that may read the namespace. */
  private async readersOf<T extends Report>(
    id: NamespaceId,
    reports: readonly T[],
    inForce: InForceByName,
  ): Promise<{ readonly readers: readonly T[]; readonly allowed: ReadonlySet<string> }> {
    const name = formatRef(id);
    const users = reports.filter((report) => isTaker(report, name, inForce));
    const allowed = await this.readership.among(
      id,
      users.map((report) => report.id.app),
    );
    const isReleased = inForce.get(name)?.current !== undefined;
    // Before the first release, nothing shows whether another app's token has the permission.
    const isWaiting = (app: string): boolean => app === id.app || (allowed.has(app) && !isReleased);
    const readers = users.filter((each) => isWaiting(each.id.app) || hasReceived(each.row, name));
    const others = readers.filter((each) => !allowed.has(each.id.app)).map((each) => each.id.app);
    const denied = await this.readership.denied(id, others);
    return { readers: readers.filter((each) => !denied.has(each.id.app)), allowed };
  }

  /** The current and gray releases of an environment. */
  async inForce(env: string): Promise<InForceByName> {
    const rows = await this.rows.read('config');
    const byEnv = this.inForceByView.get(rows) ?? inForceByEnv(rows);
    this.inForceByView.set(rows, byEnv);
    return byEnv.get(env) ?? new Map();
  }
}

function reportsByApp(reports: readonly Report[]): ReadonlyMap<string, readonly Report[]> {
  const byApp = new Map<string, Report[]>();
  for (const report of reports) append(byApp, report.id.app, report);
  return byApp;
}

function reportsByName(
  reports: readonly Report[],
  inForce: InForceByName,
): ReadonlyMap<string, readonly Report[]> {
  const byName = new Map<string, Report[]>();
  for (const report of reports)
    for (const name of stateOfReport(report, inForce).taken.keys()) append(byName, name, report);
  return byName;
}

/** The state of a base reveals its releases, so it is shown only for bases that the caller can view. */
function scopedInstance(instance: Instance, row: InstanceRow, canView: NamespaceFilter): Instance {
  const isVisible = (ref: NamespaceRef): boolean => canView(formatRef(ref));
  const namespaces = instance.namespaces.filter(isVisible).map((running): InstanceNamespace => {
    const { extends: bases, causes, error } = running;
    const sources = error === undefined ? [] : messageSources(row, formatRef(running));
    return {
      ...running,
      ...(error === undefined ? {} : { error: shownMessage(error, sources, canView) }),
      ...(bases === undefined ? {} : { extends: bases.filter(isVisible) }),
      ...(causes === undefined ? {} : { causes: causes.filter(isVisible) }),
    };
  });
  return { ...instance, namespaces, state: instanceState({ ...instance, namespaces }) };
}

function inForceByEnv(config: readonly LiveRow[]): ReadonlyMap<string, InForceByName> {
  const byEnv = new Map<
    string,
    Map<string, { current: CurrentRow | undefined; gray: Map<string, GrayRow> }>
  >();
  for (const { key, row } of config) {
    if (key.kind !== 'current' && key.kind !== 'gray') continue;
    if (!byEnv.has(key.id.env)) byEnv.set(key.id.env, new Map());
    const found = byEnv.get(key.id.env)!;
    const name = formatRef(key.id);
    const rows = found.get(name) ?? { current: undefined, gray: new Map<string, GrayRow>() };
    found.set(name, rows);
    if (key.kind === 'current') rows.current = row as CurrentRow;
    else rows.gray.set(key.rule, row as GrayRow);
  }
  return byEnv;
}
