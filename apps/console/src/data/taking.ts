import { type Instance, type InstanceNamespace, pathsAmong, usesNamespace } from '@conclave/center-api';

interface Ref {
  readonly app: string;
  readonly namespace: string;
}

export function isSame(a: Ref, b: Ref): boolean {
  return a.app === b.app && a.namespace === b.namespace;
}

/** The requested namespaces through which an instance uses `ref`: `ref` itself, and those that extend it. */
export function takenBy({ namespaces }: Instance, ref: Ref): readonly InstanceNamespace[] {
  return namespaces.filter((each) => usesNamespace(each, ref));
}

/** The changed keys that have another value on an instance. @param changed undefined if any key may have changed. */
export function overriddenOf(
  { overridden = [] }: InstanceNamespace,
  changed: readonly string[] | undefined,
): readonly string[] {
  return pathsAmong(overridden, changed);
}
