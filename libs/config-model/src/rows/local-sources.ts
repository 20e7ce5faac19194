import { isReportable } from '../declared/declared-row.js';
import { type ConfigValue, isList, isTree } from '../value.js';

/** The capability of an SDK that reports `local` and `held` for its namespaces. */
export const sourcesCapability = 'value-sources';

/**
 * For one namespace: the number of paths in all local sources and in each held release, the length of a path or name,
 * and the number of held releases.
 */
export const sourceLimits = { paths: 200, length: 256, releases: 8 } as const;

/** A path without escapes. The value is absent when the instance withholds it, and null when the source removes it. */
export type LocalValue = readonly [path: string, value?: ConfigValue];

/** The values that an instance takes from one source other than the config center. */
export interface LocalSource {
  readonly kind: 'variable' | 'file' | 'default';
  /** The variable, the file or the config class. */
  readonly name: string;
  readonly values: readonly LocalValue[];
}

/** Ignores what is malformed or exceeds the limits. */
export function localSourcesOf(field: ConfigValue): readonly LocalSource[] {
  let room: number = sourceLimits.paths;
  return (isList(field) ? field : []).filter(isTree).flatMap(({ kind, name, values: all = null }) => {
    if (kind !== 'variable' && kind !== 'file' && kind !== 'default') return [];
    if (!isShortString(name) || !isList(all)) return [];
    const values = all.slice(0, room).flatMap(localValueOf);
    room -= values.length;
    return values.length === 0 ? [] : { kind, name, values };
  });
}

function localValueOf(entry: ConfigValue): LocalValue[] {
  const [path, value] = isList(entry) ? entry : [];
  if (!isShortString(path)) return [];
  return [isReportable(value) ? [path, value] : [path]];
}

export function isShortString(value: ConfigValue | undefined): value is string {
  return typeof value === 'string' && value.length <= sourceLimits.length;
}
