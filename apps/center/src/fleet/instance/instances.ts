import { type Instance, type Progress } from '@conclave/center-api';
import {
  type CurrentRow,
  formatRef,
  type GrayRow,
  type InstanceId,
  type NamespaceId,
  type NamespaceRef,
  parseRef,
} from '@conclave/config-model';
import { Injectable } from '@nestjs/common';
import { LastResults } from '../../platform/store/last-results.js';
import { type LiveRow, LiveRows, ofKind } from '../../platform/store/live-rows.js';
import { stateOfReport } from './report-states.js';
import { type InForceByName, isTaker, type Report, type TakenRelease } from './taken-releases.js';

/** The maximum number of instances that an answer names as laggards. */
const laggardsMax = 100;

/** The state of a namespace on one instance that uses it. */
interface Taker {
  readonly id: InstanceId;
  readonly taken: TakenRelease;
}

/** Selects apps by name. */
type AppFilter = (app: string) => boolean;

const everyApp: AppFilter = () => true;

/** The running instances, with the releases that they report. */
@Injectable()
export class Instances {
  /** Grouping the current rows is most of the cost of a small request, so it is done once for each view. */
  private readonly inForceByView = new WeakMap<object, ReadonlyMap<string, InForceByName>>();
  private readonly reported = new LastResults<readonly Report[]>();
  private readonly listed = new LastResults<readonly Instance[]>();
  private readonly subscribers = new LastResults<ReadonlyMap<string, readonly Taker[]>>();

  constructor(private readonly rows: LiveRows) {}

  async list(env: string, isListed = everyApp): Promise<readonly Instance[]> {
    const reports = await this.reports(env);
    const inForce = await this.inForce(env);
    return this.listed
      .of(env, [reports, inForce], () => reports.map((report) => stateOfReport(report, inForce).instance))
      .filter(({ app }) => isListed(app));
  }

  /** The instances that use one of these namespaces, directly or because another one extends it. */
  async takers(env: string, refs: readonly NamespaceRef[]): Promise<readonly InstanceId[]> {
    return (await this.readers(env, refs)).map(({ id }) => id);
  }

  /** The reports of the {@link takers}. */
  async readers(env: string, refs: readonly NamespaceRef[]): Promise<readonly Report[]> {
    const inForce = await this.inForce(env);
    const names = refs.map(formatRef);
    return (await this.reports(env)).filter((report) => names.some((name) => isTaker(report, name, inForce)));
  }

  /** All namespaces that an instance uses, by `app/namespace`; undefined when the instance is not running. */
  async taken({ env, app, instance }: InstanceId): Promise<ReadonlyMap<string, TakenRelease> | undefined> {
    const reports = await this.reports(env);
    const report = reports.find(({ id }) => id.app === app && id.instance === instance);
    return report && stateOfReport(report, await this.inForce(env)).taken;
  }

  /** @param isNamed the apps whose lagging instances are named. The others only count toward the totals. */
  async progress(id: NamespaceId, isNamed = everyApp): Promise<Progress> {
    const name = formatRef(id);
    const inForce = await this.inForce(id.env);
    const takers = (await this.reports(id.env))
      .filter((report) => isTaker(report, name, inForce))
      .flatMap((report): readonly Taker[] => {
        const taken = stateOfReport(report, inForce).taken.get(name);
        return taken === undefined ? [] : [{ id: report.id, taken }];
      });
    return progressOf(id, inForce.get(name)?.current, takers, isNamed);
  }

  /** The progress for every namespace with a release in force. */
  async allProgress(
    env: string,
    isListed: (ref: NamespaceRef) => boolean,
    isNamed: AppFilter,
  ): Promise<readonly Progress[]> {
    const inForce = await this.inForce(env);
    const reports = await this.reports(env);
    const takers = this.subscribers.of(env, [reports, inForce], () => takersByName(reports, inForce));
    const progress: Progress[] = [];
    for (const [name, { current }] of inForce) {
      const ref = parseRef(name);
      if (isListed(ref)) progress.push(progressOf(ref, current, takers.get(name) ?? [], isNamed));
    }
    return progress;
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

  private async inForce(env: string): Promise<InForceByName> {
    const { entries } = await this.rows.view('config');
    const byEnv = this.inForceByView.get(entries) ?? inForceByEnv(entries.values());
    this.inForceByView.set(entries, byEnv);
    return byEnv.get(env) ?? new Map();
  }
}

function takersByName(
  reports: readonly Report[],
  inForce: InForceByName,
): ReadonlyMap<string, readonly Taker[]> {
  const takers = new Map<string, Taker[]>();
  for (const report of reports) {
    for (const [name, taken] of stateOfReport(report, inForce).taken) {
      const known = takers.get(name) ?? [];
      takers.set(name, known);
      known.push({ id: report.id, taken });
    }
  }
  return takers;
}

function inForceByEnv(entries: Iterable<{ readonly value: LiveRow }>): ReadonlyMap<string, InForceByName> {
  const byEnv = new Map<
    string,
    Map<string, { current: CurrentRow | undefined; gray: Map<string, GrayRow> }>
  >();
  for (const {
    value: { key, row },
  } of entries) {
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

function progressOf(
  ref: NamespaceRef,
  current: CurrentRow | undefined,
  readers: readonly Taker[],
  isNamed: AppFilter,
): Progress {
  // Any app can ask for any namespace. One that was denied it must not show up in the owner's numbers.
  const takers = readers.filter(({ id, taken }) => id.app === ref.app || taken.state !== 'missing');
  const counts = { applied: 0, pending: 0, missing: 0, rejected: 0, unknown: 0 };
  for (const { taken } of takers) counts[taken.state] += 1;
  const { applied, pending, missing, rejected, unknown } = counts;
  return {
    app: ref.app,
    namespace: ref.namespace,
    release: (current?.release ?? 0n).toString(),
    applied,
    pending: pending + missing,
    rejected,
    ...(unknown === 0 ? {} : { unknown }),
    laggards: takers
      .filter(({ id, taken }) => taken.state !== 'applied' && (id.app === ref.app || isNamed(id.app)))
      .flatMap((taker) => laggardOf(ref, taker))
      .slice(0, laggardsMax),
  };
}

function laggardOf(
  ref: NamespaceRef,
  { id: { app, instance }, taken: { state, error } }: Taker,
): Progress['laggards'] {
  if (state === 'applied' || state === 'unknown') return [];
  const told = state === 'rejected' ? state : 'pending';
  const of = app === ref.app ? {} : { app };
  return [{ ...of, instance, state: told, ...(error === undefined ? {} : { error }) }];
}
