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
  /** The results that its nested fields have added. */
  readonly claimed: WorkResult[];
}

/** Attributes the errors of nested fields to their root fields, so that a list of 100 failing items counts once. */
export class RootFields {
  private readonly executions = new WeakMap<object, Map<unknown, RootField>>();

  /** Call it before the nested fields of a root field run. */
  add(info: unknown, name: string): void {
    this.rootOf(info, name);
  }

  /** @returns the name of a nested field's root, which is empty if unknown. Undefined if that already has this result. */
  claim(info: unknown, result: WorkResult): string | undefined {
    const { name, claimed } = this.rootOf(info, '');
    if (claimed.includes(result)) return undefined;
    claimed.push(result);
    return name;
  }

  /** @param name is used if the root field is new. */
  private rootOf(info: unknown, name: string): RootField {
    const { variableValues, path } = (info ?? {}) as FieldInfo;
    const execution = Object(variableValues) as object;
    const roots = this.executions.get(execution) ?? new Map<unknown, RootField>();
    const key = path && firstKeyOf(path);
    const root = roots.get(key) ?? { name, claimed: [] };
    this.executions.set(execution, roots.set(key, root));
    return root;
  }
}

function firstKeyOf({ prev, key }: FieldPath): string | number {
  return prev ? firstKeyOf(prev) : key;
}
