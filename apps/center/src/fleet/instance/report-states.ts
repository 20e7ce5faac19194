import { type Instance, instanceState } from '@conclave/center-api';
import { type InstanceRow } from '@conclave/config-model';
import {
  type InForceByName,
  type Report,
  runningNamespaces,
  type TakenRelease,
  takenReleases,
} from './taken-releases.js';

/** A report, compared with the releases that its instance should run. */
export interface ReportState {
  readonly instance: Instance;
  readonly taken: ReadonlyMap<string, TakenRelease>;
  readonly hasOverrides: boolean;
}

interface KnownState extends ReportState {
  readonly compared: readonly unknown[];
  /** Stands for the environment's rows at the last comparison, without keeping them in memory. */
  checkedWith: symbol;
}

/** Rows are immutable, so a state is valid while its report and the rows that it was compared with are the same objects. */
const known = new WeakMap<InstanceRow, KnownState>();
const marks = new WeakMap<InForceByName, symbol>();

/** Pages ask for thousands of these, and few have changed since the previous request. */
export function stateOfReport(report: Report, inForce: InForceByName): ReportState {
  const checkedWith = marks.get(inForce) ?? Symbol();
  const before = known.get(report.row);
  if (before?.checkedWith === checkedWith) return before;
  marks.set(inForce, checkedWith);
  const compared = comparedRows(report.row, inForce);
  if (before?.compared.length === compared.length && compared.every((row, at) => row === before.compared[at]))
    return Object.assign(before, { checkedWith });
  const instance = instanceOf(report, inForce);
  const hasOverrides = instance.namespaces.some(({ overridden }) => overridden !== undefined);
  const state = { instance, taken: takenReleases(instance.namespaces), hasOverrides, compared, checkedWith };
  known.set(report.row, state);
  return state;
}

function instanceOf(report: Report, inForce: InForceByName): Instance {
  const { env, app, instance } = report.id;
  const { sdk, labels, address, startedAt, capabilities, build, health, starting, stopping, coordination } =
    report.row;
  const { isUnsupported } = report.row;
  const namespaces = runningNamespaces(report, inForce);
  return {
    env,
    app,
    instance,
    sdk,
    ...(isUnsupported && { isUnsupported }),
    labels,
    ...(address === undefined ? {} : { address }),
    ...(startedAt === undefined ? {} : { startedAt }),
    ...(capabilities === undefined ? {} : { capabilities }),
    ...(build === undefined ? {} : { build }),
    ...(health === undefined ? {} : { health }),
    ...((stopping ?? starting) && { phase: stopping ? 'stopping' : 'starting' }),
    ...(coordination?.failedElections && { failedElections: coordination.failedElections }),
    state: instanceState({ namespaces, health, isUnsupported }),
    namespaces,
  };
}

function comparedRows(
  { namespaces, isUnsupported }: InstanceRow,
  inForce: InForceByName,
): readonly unknown[] {
  // The bases of an unsupported instance are read from the current releases, so any release may change its state.
  if (isUnsupported) return [inForce];
  const rows: unknown[] = [];
  for (const [name, { extends: bases }] of namespaces) {
    for (const each of [name, ...(bases?.keys() ?? [])]) {
      const { current, gray } = inForce.get(each) ?? {};
      rows.push(current, ...(gray?.values() ?? []));
    }
  }
  return rows;
}
