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
}

/** Rows are immutable, so a state is valid while its report and the rows that it was compared with are the same objects. */
const known = new WeakMap<InstanceRow, ReportState & { readonly compared: readonly unknown[] }>();

/** Pages ask for thousands of these, and few have changed since the previous request. */
export function stateOfReport(report: Report, inForce: InForceByName): ReportState {
  const compared = comparedRows(report.row, inForce);
  const before = known.get(report.row);
  if (before?.compared.length === compared.length && compared.every((row, at) => row === before.compared[at]))
    return before;
  const instance = instanceOf(report, inForce);
  const state = { instance, taken: takenReleases(instance.namespaces), compared };
  known.set(report.row, state);
  return state;
}

function instanceOf(report: Report, inForce: InForceByName): Instance {
  const { env, app, instance } = report.id;
  const { sdk, labels, address, startedAt, capabilities, build, health } = report.row;
  const namespaces = runningNamespaces(report, inForce);
  return {
    env,
    app,
    instance,
    sdk,
    labels,
    ...(address === undefined ? {} : { address }),
    ...(startedAt === undefined ? {} : { startedAt }),
    ...(capabilities === undefined ? {} : { capabilities }),
    ...(build === undefined ? {} : { build }),
    ...(health === undefined ? {} : { health }),
    state: instanceState({ namespaces, health }),
    namespaces,
  };
}

function comparedRows({ namespaces, startedAt }: InstanceRow, inForce: InForceByName): readonly unknown[] {
  // An older SDK does not name its bases, so any release may matter.
  if (startedAt === undefined) return [inForce];
  const rows: unknown[] = [];
  for (const [name, { extends: bases }] of namespaces) {
    for (const each of [name, ...(bases?.keys() ?? [])]) {
      const { current, gray } = inForce.get(each) ?? {};
      rows.push(current, ...(gray?.values() ?? []));
    }
  }
  return rows;
}
