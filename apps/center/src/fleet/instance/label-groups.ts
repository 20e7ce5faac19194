import { type Instance, type LabelGroup } from '@conclave/center-api';

/** A label with more values than this identifies single instances, not groups. */
const valuesMax = 8;

/**
 * Groups instances by app, and by the labels that divide them into few groups. The largest group comes first.
 */
export function labelGroups(instances: readonly Instance[]): readonly LabelGroup[] {
  const values = new Map<string, Set<string>>();
  for (const { labels } of instances) {
    for (const [name, value] of Object.entries(labels)) {
      const known = values.get(name) ?? new Set();
      values.set(name, known.add(value));
    }
  }
  const dividing = [...values].filter(([, { size }]) => size <= valuesMax).map(([name]) => name);
  const groups = new Map<string, LabelGroup>();
  for (const { app, labels } of instances) {
    const shown = dividing.flatMap((name) => {
      const value = Object.hasOwn(labels, name) ? labels[name] : undefined;
      return value === undefined ? [] : [`${name}=${value}`];
    });
    const group = { app, labels: shown.join(', ') };
    const key = JSON.stringify(group);
    groups.set(key, { ...group, count: (groups.get(key)?.count ?? 0) + 1 });
  }
  return [...groups.values()].sort((a, b) => b.count - a.count);
}
