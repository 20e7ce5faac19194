import { type WorkResult } from '../../base/request-source.js';

/** The part of GraphQL's `info` that places a field in an operation. */
interface FieldInfo {
  /** Each execution has its own. */
  readonly variableValues?: object;
  readonly path?: FieldPath;
}

interface FieldPath {
  readonly prev?: FieldPath | undefined;
  readonly key: string | number;
}

interface RootField {
  readonly name: string;
  readonly counted: WorkResult[];
}

/** Counts each result at most once for a root field, so that a list of 100 items weighs as much as one item. */
export class RootFields {
  private readonly executions = new WeakMap<object, Map<unknown, RootField>>();

  constructor(private readonly record: (name: string, result: WorkResult) => void) {}

  /**
   * Takes the result of a resolver. A root's result must come before those of its nested fields. Without a root, as in
   * the event of a subscription, nothing is counted, because errors without their successes would give a false rate.
   */
  take(name: string, info: unknown, result: WorkResult): void {
    const { variableValues, path } = (info ?? {}) as FieldInfo;
    const isNested = Boolean(path?.prev);
    if (isNested && result === 'succeeded') return;
    const roots = this.rootsOf(Object(variableValues) as object);
    const key = path && firstKeyOf(path);
    if (!isNested && !roots.has(key)) roots.set(key, { name, counted: [] });
    const root = roots.get(key);
    if (root === undefined || root.counted.includes(result)) return;
    root.counted.push(result);
    this.record(root.name, result);
  }

  private rootsOf(execution: object): Map<unknown, RootField> {
    const roots = this.executions.get(execution) ?? new Map<unknown, RootField>();
    this.executions.set(execution, roots);
    return roots;
  }
}

function firstKeyOf({ prev, key }: FieldPath): string | number {
  return prev ? firstKeyOf(prev) : key;
}
