import {
  type ExtendedRelease,
  type InstanceRow,
  type RotatedPath,
  rotatedStates,
} from '@conclave/config-model';

/**
 * Gives each document of a combined row the least reassuring state of every rotated path. The reporting client sees no
 * resources, so its own state counts only for a path that no member has.
 */
export function withRotations(
  combined: InstanceRow,
  own: InstanceRow,
  members: readonly InstanceRow[],
): InstanceRow {
  if (members.length === 0) return combined;
  const namespaces = [...combined.namespaces].map(([name, applied]) => {
    const completed = <T extends ExtendedRelease>(release: T, document: string): T => {
      const pathsIn = ({ namespaces: all }: InstanceRow): readonly RotatedPath[] =>
        (document === name ? all.get(name) : all.get(name)?.extends?.get(document))?.rotated ?? [];
      const rotated = merged(pathsIn(own), members.flatMap(pathsIn));
      return rotated.length === 0 ? release : { ...release, rotated };
    };
    const bases = [...(applied.extends ?? [])].map(([base, each]) => [base, completed(each, base)] as const);
    return [
      name,
      { ...completed(applied, name), ...(applied.extends && { extends: new Map(bases) }) },
    ] as const;
  });
  return { ...combined, namespaces: new Map(namespaces) };
}

function merged(own: readonly RotatedPath[], ofMembers: readonly RotatedPath[]): readonly RotatedPath[] {
  const rank = ({ state }: RotatedPath): number => rotatedStates.indexOf(state);
  const worstLast = [...own, ...ofMembers.toSorted((a, b) => rank(b) - rank(a))];
  return [...new Map(worstLast.map((each) => [each.path, each])).values()];
}
