import { type Found } from '@conclave/center-api';
import { formatRef, type NamespaceId, type NamespaceRef } from '@conclave/config-model';
import { type Layers, merged } from '../../pipeline/changes/effective-values.js';
import { distinctRefs, includesRef } from '../../platform/namespace/dependents.js';
import { type ValueMatcher, type ValueText } from './value-matcher.js';

/** A namespace whose current release extends others. */
export interface Dependent extends NamespaceId {
  /** Only those that the caller can view. */
  readonly bases: readonly NamespaceRef[];
}

export interface InheritanceSearch {
  /** Those of one environment. */
  readonly dependents: readonly Dependent[];
  readonly layers: Layers;
  /** Searches the released values of these bases in that environment. */
  readonly search: (bases: readonly NamespaceRef[], words: readonly string[]) => AsyncIterable<ValueText>;
}

/** The path that a namespace gives to each value that it inherits, by the value's base and its path there. */
type InheritedPaths = ReadonlyMap<string, string>;

/**
 * Searches the values that namespaces inherit and do not override. The index has only each namespace's own values,
 * because what a namespace inherits depends on other keys of the store, and on the bases that the caller can view.
 */
export async function* inheritedValues(
  { dependents, layers, search }: InheritanceSearch,
  matcher: ValueMatcher,
): AsyncGenerator<Found> {
  const known = new Map<Dependent, Promise<InheritedPaths>>();
  const byWords = Map.groupBy(dependents, (each) => wordsBeyondName(each, matcher.words).join(' '));
  for (const group of byWords.values()) {
    const bases = distinctRefs(group.flatMap((each) => each.bases));
    for await (const origin of search(bases, wordsBeyondName(group[0]!, matcher.words))) {
      for (const dependent of group) {
        const { env, app, namespace } = dependent;
        const value = { env, app, namespace, path: origin.path, text: origin.text };
        if (!includesRef(dependent.bases, origin) || !matcher.hasWords(value)) continue;
        const paths = await known.getOrInsertComputed(dependent, () => inheritedPaths(dependent, layers));
        const path = paths.get(originKey(origin, origin.path));
        const found = path === undefined ? undefined : await matcher.found({ ...value, path }, origin);
        if (found !== undefined)
          yield { ...found, inheritedFrom: { app: origin.app, namespace: origin.namespace } };
      }
    }
  }
}

/** A word that occurs in the dependent's name need not occur in the base. */
function wordsBeyondName({ app, namespace }: NamespaceRef, words: readonly string[]): readonly string[] {
  const name = `${app}/${namespace}`.toLowerCase();
  return words.filter((word) => !name.includes(word));
}

async function inheritedPaths(dependent: Dependent, layers: Layers): Promise<InheritedPaths> {
  const { values, originOf } = await merged(dependent, layers);
  const paths = new Map<string, string>();
  for (const path of values.keys()) {
    const origin = originOf(path);
    if (origin !== undefined) paths.set(originKey(origin.layer.id, origin.path), path);
  }
  return paths;
}

function originKey(base: NamespaceRef, path: string): string {
  return `${formatRef(base)} ${path}`;
}
