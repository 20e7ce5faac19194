/** `within`: at or below a pattern. `above`: a pattern continues the path. */
export type PathRelation = 'within' | 'above' | 'outside';

interface PatternNode<Value> {
  readonly children: Map<string, PatternNode<Value>>;
  value?: Value;
}

export interface PatternMatch<Value> {
  readonly relation: PathRelation;
  /** The value of the longest pattern that contains the path, and whether the path ends there. */
  readonly value?: Value;
  readonly isExact?: boolean;
}

/** Declared paths, in which `*` matches any segment. A look-up does not scan the patterns. */
export class PathPatterns<Value> {
  private readonly root: PatternNode<Value> = { children: new Map() };

  constructor(entries: Iterable<readonly [string, Value]>) {
    for (const [path, value] of entries) {
      let node = this.root;
      for (const segment of segmentsOf(path)) {
        const child = node.children.get(segment) ?? { children: new Map() };
        node.children.set(segment, child);
        node = child;
      }
      node.value ??= value;
    }
  }

  match(path: string): PatternMatch<Value> {
    const segments = segmentsOf(path);
    let nodes = [this.root];
    let found: PatternMatch<Value> | undefined;
    for (const [at, segment] of segments.entries()) {
      const names = segment === '*' ? ['*'] : [segment, '*'];
      nodes = nodes.flatMap(({ children }) => names.flatMap((name) => children.get(name) ?? []));
      if (nodes.length === 0) return found ?? { relation: 'outside' };
      const value = nodes.find((node) => node.value !== undefined)?.value;
      if (value !== undefined) found = { relation: 'within', value, isExact: at === segments.length - 1 };
    }
    return found ?? { relation: 'above' };
  }
}

/** Ignores escapes, because a dotted key and nested keys are one path to an application. Never throws. */
export function segmentsOf(path: string): readonly string[] {
  return path.replaceAll('\\', '').split('.');
}
