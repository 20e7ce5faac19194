import {
  type DeclaredKey,
  type DeclaredNamespace,
  keyUse,
  type KeyWarning,
  restartTest,
  secretMask,
  SecretPaths,
  type VariableOptions,
} from '@conclave/config-model';
import { type ComparedValue, type EnvironmentPair } from './comparison.js';
import { type NamespaceState } from './namespace.js';
import { type Preflight } from './preflight.js';

/** The keys that config classes read from a namespace, according to the builds that ran in its environment. */
export interface DeclaredKeys {
  /** Sorted by path; empty when no build has reported any. Keys of readers that you cannot view are left out. */
  readonly keys: readonly DeclaredKey[];
  /** True when a reader may use other keys too. Unknown keys then get no warning. */
  readonly isOpen: boolean;
  /** Set when those readers get other keys only as variables. A key that none of these rules permits gets a warning. */
  readonly variables?: readonly VariableOptions[];
  /**
   * What the running builds read, and when. An entry without `restart` stands for those that have no such report, or that you
   * cannot view. Absent when no instance reads the namespace.
   */
  readonly readers?: readonly DeclaredNamespace[];
}

/** When a change of a key applies. `restart`: at least one instance needs it. `unused`: no running instance reads the key. */
export type KeyTiming = 'live' | 'restart' | 'unused' | 'unknown';

const timingPrecedence: readonly KeyTiming[] = ['restart', 'unknown', 'live', 'unused'];

/** Returns a function that gives the timing of any path, including one that has no value yet. */
export function keyTimings(declared: DeclaredKeys | undefined): (path: string) => KeyTiming {
  const readers = (declared?.readers ?? []).map(readerTimings);
  return (path) => {
    const timings = readers.map((timingOf) => timingOf(path));
    return timingPrecedence.find((timing) => timings.includes(timing)) ?? 'unknown';
  };
}

function readerTimings(reader: DeclaredNamespace): (path: string) => KeyTiming {
  if (reader.restart === undefined) return () => 'unknown';
  const isUsed = keyUse(reader);
  const needsRestart = restartTest(reader.restart);
  return (path) => {
    if (!isUsed(path)) return 'unused';
    return needsRestart(path) ? 'restart' : 'live';
  };
}

/** The paths that are secret in any of these environments. */
export function secretPathsOf(...states: readonly Pick<NamespaceState, 'secretPaths'>[]): SecretPaths {
  return new SecretPaths(states.flatMap(({ secretPaths = [] }) => secretPaths));
}

/** Replaces cleartext secrets in a comparison or a promotion plan with a mask. The result is only for display. */
export function maskedComparison<
  Result extends { readonly values: readonly ComparedValue[]; readonly skipped?: readonly ComparedValue[] },
>(result: Result, { source, target }: EnvironmentPair): Result {
  const secrets = secretPathsOf(source, target);
  const masked = (value: ComparedValue): ComparedValue => {
    const { path, before, after } = value;
    if (!secrets.hides(path, before, after)) return value;
    return {
      ...value,
      ...(before !== undefined && { before: secretMask }),
      ...(after !== undefined && { after: secretMask }),
    };
  };
  const { values, skipped } = result;
  return { ...result, values: values.map(masked), ...(skipped && { skipped: skipped.map(masked) }) };
}

/** Declared types are only an approximation, so they count only while some reader has not validated the values. */
export function warningsAfter(
  preflight: Preflight | undefined,
  warnings: readonly KeyWarning[],
): readonly KeyWarning[] {
  const isChecked = preflight?.state === 'passed' || preflight?.state === 'rejected';
  return isChecked ? warnings.filter(({ kind }) => kind !== 'wrong-type') : warnings;
}
