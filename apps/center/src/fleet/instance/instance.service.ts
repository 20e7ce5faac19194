import {
  CenterError,
  type Instance,
  type InstancePage,
  type InstancePageQuery,
  type Progress,
  type ReadersQuery,
  type ReaderSummary,
} from '@conclave/center-api';
import {
  type InstanceId,
  type InstanceRow,
  type NamespaceId,
  type NamespaceRef,
  formatRef,
  parseRef,
} from '@conclave/config-model';
import { Injectable } from '@nestjs/common';
import { type Principal } from '../../platform/access/principal.js';
import { deletedError } from '../../platform/namespace/deleted.js';
import { PublicNamespaces } from '../../platform/store/public-namespaces.js';
import { Tombstones } from '../../platform/store/tombstones.js';
import { FleetRows } from './fleet-rows.js';
import { pageOf } from './instance-page.js';
import { type InstanceFilter, Instances } from './instances.js';
import { type InstanceScope } from './progress.js';
import { readersAmong, summarizeReaders } from './reader-summary.js';
import { viewFilter } from './report-messages.js';
import { type Report } from './taken-releases.js';
import { failedNames, hasProblem } from './troubles.js';

/** The instances and release progress that a caller can view. */
@Injectable()
export class InstanceService {
  constructor(
    private readonly instances: Instances,
    private readonly fleet: FleetRows,
    private readonly tombstones: Tombstones,
    private readonly publics: PublicNamespaces,
  ) {}

  /** @param app default: all apps. */
  async list(
    principal: Principal,
    env: string,
    app?: string,
    filter: InstanceFilter = {},
  ): Promise<readonly Instance[]> {
    principal.checkAnyRole();
    const all = await this.describe(principal, env, await this.select(principal, env, app, filter));
    return filter.problems ? all.filter(hasProblem) : all;
  }

  /** The apps that have a running instance. */
  async runningApps(principal: Principal, env: string): Promise<ReadonlySet<string>> {
    principal.checkAnyRole();
    return new Set((await this.select(principal, env, undefined, {})).map(({ id }) => id.app));
  }

  async page(principal: Principal, query: InstancePageQuery): Promise<InstancePage> {
    const { env, app, namespaces } = query;
    const all = await this.list(principal, env, app, { missing: namespaces === undefined });
    return pageOf(namespaces === undefined ? all : readersAmong(all, refsOf(namespaces)), query);
  }

  async readers(principal: Principal, { env, app, namespaces }: ReadersQuery): Promise<ReaderSummary> {
    return summarizeReaders(await this.list(principal, env, app), refsOf(namespaces));
  }

  /** A running or missing instance. Only `instance` is scoped: `row` also has namespaces that the caller cannot view. */
  async find(
    principal: Principal,
    { env, app, instance: name }: InstanceId,
  ): Promise<{ readonly instance: Instance; readonly row: InstanceRow } | undefined> {
    principal.checkAnyRole();
    const report = (await this.select(principal, env, app, { missing: true })).find(
      ({ id }) => id.instance === name,
    );
    if (report === undefined) return undefined;
    const [instance] = await this.describe(principal, env, [report]);
    return { instance: instance!, row: report.row };
  }

  async progress(principal: Principal, id: NamespaceId): Promise<Progress> {
    principal.check('viewer', [id]);
    const [deleted] = (await this.tombstones.read()).around(id);
    if (deleted !== undefined) throw deletedError(deleted.object, deleted.row);
    const scope = await this.scopeOf(principal, id.env);
    const progress = withObservedFailure(
      await this.instances.progress(id, scope),
      await this.observedFailures(id.env),
    );
    const missing = await this.instances.missingReaders(id, scope);
    return missing.length === 0 ? progress : { ...progress, missing };
  }

  /** The progress of the namespaces with which an instance may have a problem. */
  async troubledProgress(principal: Principal, env: string): Promise<readonly Progress[]> {
    principal.checkAnyRole();
    const troubled = await this.instances.troubledNames(env);
    const observed = await this.observedFailures(env);
    return this.allProgress(principal, env, undefined, new Set([...troubled, ...observed]));
  }

  /**
   * The progress among missing instances, for each current release that they had failed with. A release that kills its
   * readers must not look healthy, so it counts until a running instance works or fails with it.
   */
  async lostProgress(principal: Principal, env: string): Promise<readonly Progress[]> {
    const filter = { missing: true, problems: true };
    const lost = (await this.instances.select({ env, app: undefined }, () => true, filter)).filter(
      (report) => 'since' in report,
    );
    const names = new Set(lost.flatMap(({ row }) => failedNames(row)));
    if (names.size === 0) return [];
    const untested = (await this.allProgress(principal, env, undefined, names)).filter(
      ({ applied, failed, notExercised, unconfirmed = 0 }) =>
        failed === undefined && applied === (notExercised?.instances ?? 0) + unconfirmed,
    );
    const scope = { isNamed: () => false, canView: () => false };
    return Promise.all(
      untested.map(({ app, namespace }) => this.instances.progress({ env, app, namespace }, scope, lost)),
    );
  }

  /**
   * @param app default: all apps.
   * @param names as `app/namespace`; default: all.
   */
  async allProgress(
    principal: Principal,
    env: string,
    app?: string,
    names?: ReadonlySet<string>,
  ): Promise<readonly Progress[]> {
    principal.checkAnyRole();
    const deletions = await this.tombstones.read();
    const isListed = (ref: NamespaceRef): boolean =>
      (app === undefined || ref.app === app) &&
      principal.may('viewer', { env, ...ref }) &&
      !deletions.hides({ env, ...ref });
    const all = await this.instances.allProgress(env, isListed, await this.scopeOf(principal, env), names);
    const observed = await this.observedFailures(env);
    return all.map((progress) => withObservedFailure(progress, observed));
  }

  private async observedFailures(env: string): Promise<ReadonlySet<string>> {
    return this.fleet.observedFailures(env, await this.instances.inForce(env));
  }

  private async select(
    principal: Principal,
    env: string,
    app: string | undefined,
    filter: InstanceFilter,
  ): Promise<readonly Report[]> {
    const deletions = await this.tombstones.read();
    const isListed = (name: string): boolean =>
      !deletions.hides({ env, app: name }) && principal.may('viewer', { env, app: name });
    return this.instances.select({ env, app }, isListed, filter);
  }

  private async describe(
    principal: Principal,
    env: string,
    reports: readonly Report[],
  ): Promise<readonly Instance[]> {
    const viewsAll = principal.may('viewer', { env, app: '*', namespace: '*' });
    const canView = viewsAll ? undefined : viewFilter(principal, env, await this.publics.read());
    return this.instances.describe(env, reports, canView);
  }

  private async scopeOf(principal: Principal, env: string): Promise<InstanceScope> {
    return {
      isNamed: (app) => principal.may('viewer', { env, app }),
      canView: viewFilter(principal, env, await this.publics.read()),
    };
  }
}

function withObservedFailure(progress: Progress, failures: ReadonlySet<string>): Progress {
  return failures.has(formatRef(progress)) ? { ...progress, hasObservedFailure: true } : progress;
}

function refsOf(names: string): readonly NamespaceRef[] {
  return [...new Set(names.split(','))].map((name) => {
    try {
      return parseRef(name);
    } catch (cause) {
      const message = `'${name}' is not a namespace name; use app/namespace, separated by commas`;
      throw new CenterError({ code: 'invalid', field: 'namespaces', message }, { cause });
    }
  });
}
