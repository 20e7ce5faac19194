import { type Instance, type InstanceNamespace, usesNamespace } from '@conclave/center-api';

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

/**
 * The paths that have another value on an instance. An overridden path counts if it is the same path,
 * contains it, or lies within it.
 */
export function overriddenOf(
  { overridden = [] }: InstanceNamespace,
  paths: readonly string[],
): readonly string[] {
  return overridden.filter((own) =>
    paths.some((path) => own === path || own.startsWith(`${path}.`) || path.startsWith(`${own}.`)),
  );
}
