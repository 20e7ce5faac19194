import { beginningsOf, isTree, plainPath } from '@conclave/config-model';
import { ownValue, type ValueFallbacks } from '../serving/class-values.js';
import { type ConfigClassDefinition } from '../model/config-class.js';
import { keysOf, typeOfValue } from '../serving/declarations.js';
import { type DocumentView } from '../model/document-view.js';
import { overriddenPaths } from '../serving/environment-layer.js';
import { type LocalLeaf } from './value-sources.js';

/** An application's own objects can have cycles. */
const depthMax = 4;

/** The leaves that a class takes from the application's own configuration, then from its defaults. */
export function defaultsInUse(
  definition: ConfigClassDefinition<object>,
  view: DocumentView,
  overrides: readonly LocalLeaf[],
  { moduleValue }: ValueFallbacks,
): readonly LocalLeaf[] {
  const taken = new TakenPaths();
  for (const [path, value] of view.values) taken.add(plainPath(path), isTree(value));
  for (const { path, kind } of overrides) if (kind === 'variable') taken.add(path);
  const found: LocalLeaf[] = [];
  const offer = (name: string, leaves: readonly Leaf[]): void => {
    for (const [path, value] of leaves.filter(([at]) => taken.isFree(at))) {
      taken.add(path, typeOfValue(value) === 'object');
      found.push({ kind: 'default', name, path, value });
    }
  };
  const properties = Object.entries(definition.properties ?? {}).map(([name, options]) => ({
    ...options,
    path: options.path ?? name,
  }));
  const sources = {
    document: view,
    overridden: overriddenPaths(view),
    own: (path: string) => moduleValue(path, view.namespace),
  };
  for (const { path } of properties)
    if (!taken.isLeaf(plainPath(path)))
      offer('moduleValues', leavesOf(plainPath(path), ownValue(path, sources)));
  for (const { path, default: initial } of keysOf(definition) ?? [])
    if (!path.split('.').includes('*')) offer(definition.name, leavesOf(plainPath(path), initial));
  // The result of a parser is not merged with the default.
  for (const { path, default: initial, parse } of properties)
    if (parse === undefined || taken.isFree(plainPath(path)))
      offer(definition.name, leavesOf(plainPath(path), initial));
  return found;
}

type Leaf = readonly [path: string, value: unknown];

export function leavesOf(path: string, value: unknown, depth = 0): readonly Leaf[] {
  if (value === undefined || value === null) return [];
  const members = typeOfValue(value) === 'object' && depth < depthMax ? Object.entries(value) : [];
  if (members.length === 0) return [[path, value]];
  return members.flatMap(([name, member]) => leavesOf(`${path}.${name}`, member, depth + 1));
}

/** The paths that have a value from a source of higher precedence. */
class TakenPaths {
  private readonly leaves = new Set<string>();
  private readonly objects = new Set<string>();

  add(path: string, isObject = false): void {
    (isObject ? this.objects : this.leaves).add(path);
    for (const parent of beginningsOf(path)) this.objects.add(parent);
  }

  isLeaf(path: string): boolean {
    return this.leaves.has(path);
  }

  isFree(path: string): boolean {
    return !this.objects.has(path) && ![...beginningsOf(path), path].some((at) => this.isLeaf(at));
  }
}
