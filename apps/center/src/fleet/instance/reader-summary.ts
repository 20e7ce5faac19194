import {
  hasOverrides,
  type Instance,
  instanceName,
  type InstanceNamespace,
  outcomeOfRelease,
  type ReaderGroup,
  type ReaderSummary,
  stateOfRelease,
  urgencyOf,
  usesNamespace,
} from '@conclave/center-api';
import { type NamespaceRef } from '@conclave/config-model';
import { append } from '../../platform/namespace/link-graph.js';
import { compareNames } from './instance-page.js';
import { labelGroups } from './label-groups.js';

const groupsMax = 200;
const namesMax = 8;
const labelGroupsMax = 20;

export function readersAmong(all: readonly Instance[], refs: readonly NamespaceRef[]): readonly Instance[] {
  const isUsed = usesOneOf(refs);
  return all.filter(({ namespaces }) => namespaces.some(isUsed));
}

/** {@link usesNamespace} for any of the names, at a cost that does not depend on their number. */
function usesOneOf(refs: readonly NamespaceRef[]): (running: InstanceNamespace) => boolean {
  const nameOf = ({ app, namespace }: NamespaceRef): string => `${app}/${namespace}`;
  const names = new Set(refs.map(nameOf));
  return (running) => [running, ...(running.extends ?? [])].some((each) => names.has(nameOf(each)));
}

/** @param all every running instance that the caller can view. */
export function summarizeReaders(all: readonly Instance[], refs: readonly NamespaceRef[]): ReaderSummary {
  const readers = readersAmong(all, refs).toSorted((a, b) => compareNames(instanceName(a), instanceName(b)));
  const isUsed = usesOneOf(refs);
  const byReport = new Map<string, Instance[]>();
  for (const reader of readers) {
    const { app, state, health } = reader;
    const key = JSON.stringify([app, reader.namespaces.filter(isUsed), state === 'unhealthy' && health]);
    append(byReport, key, reader);
  }
  const groups = [...byReport.values()].map((equal): ReaderGroup => ({
    first: { ...equal[0]!, namespaces: equal[0]!.namespaces.filter(isUsed) },
    instances: equal.slice(0, namesMax).map(({ instance }) => instance),
    count: equal.length,
  }));
  const byLabels = labelGroups(readers);
  return {
    total: readers.length,
    apps: [...new Set(readers.map(({ app }) => app))],
    groups: groups
      .map((group) => ({ group, rank: rankOf(group.first, refs) }))
      .sort((a, b) => a.rank - b.rank)
      .slice(0, groupsMax)
      .map(({ group }) => group),
    labelGroups: byLabels.slice(0, labelGroupsMax),
    labelGroupCount: byLabels.length,
  };
}

/** The limit must drop groups that need no attention first. */
function rankOf(instance: Instance, refs: readonly NamespaceRef[]): number {
  const urgencies = instance.namespaces.flatMap((running) =>
    refs
      .filter((ref) => usesNamespace(running, ref))
      .map((ref) =>
        urgencyOf({ state: stateOfRelease(running, ref), outcome: outcomeOfRelease(running, ref) }),
      ),
  );
  return 2 * Math.min(...urgencies) + Number(instance.state === 'up-to-date' && !hasOverrides(instance));
}
