import {
  type ConfigValue,
  differenceOf,
  familyOf,
  leafChanges,
  plainPath,
  type ValueChange,
  type ValueEdits,
  valuesOf,
} from '@conclave/config-model';
import { type Layer } from '../../pipeline/changes/effective-values.js';
import { type NamespaceCipher } from '../../pipeline/keys/namespace-cipher.js';
import { parentsOf, withEdits } from './document-edits.js';

/** What a restore knows about the secrets of one namespace. */
export interface SecretRules {
  /** True for a value that is encrypted, or whose path a class or a base treats as secret. */
  readonly isSecret: (change: ValueChange) => boolean;
  /** Undefined without the master key. Different ciphertexts then count as different values. */
  readonly cipher: NamespaceCipher | undefined;
  /** The paths that the user wants back, without escapes. */
  readonly selected: ReadonlySet<string>;
}

export interface KeptSecrets {
  readonly layer: Layer;
  /** The paths of all secrets that have changed, whether or not they were selected. */
  readonly changed: readonly string[];
}

/** The earlier document with the current secrets. An old password has often been revoked, or was replaced after a leak. */
export function keepSecrets(earlier: Layer, current: Layer, rules: SecretRules): KeptSecrets {
  const [removed, kept] = [new Map<string, undefined>(), new Map<string, ConfigValue>()];
  const changed = new Set<string>();
  for (const change of differenceOf(valuesOf(earlier) ?? new Map(), valuesOf(current) ?? new Map())) {
    const { path, after } = change;
    const leaves = leafChanges(change);
    const secrets = leaves.filter(rules.isSecret);
    const cleartext = (text: ConfigValue | undefined): ConfigValue | undefined =>
      typeof text === 'string' ? (rules.cipher?.decrypt({ path, text }) ?? text) : text;
    const hasChanged = secrets.some((leaf) => cleartext(leaf.before) !== cleartext(leaf.after));
    if (hasChanged) changed.add(path);
    // A list is one value: it stays as a whole if one of its secrets has changed, and otherwise returns as a whole.
    if (hasChanged ? rules.selected.has(plainPath(path)) : secrets.length < leaves.length) continue;
    if (after === undefined) removed.set(path, undefined);
    else kept.set(path, after);
  }
  const cleared = withEdits(earlier, removed);
  return {
    layer: withEdits(withEdits(cleared, obstaclesTo(cleared, [...kept.keys()])), kept),
    changed: [...changed],
  };
}

/** An earlier value can be where a current secret needs an object. */
function obstaclesTo(layer: Layer, paths: readonly string[]): ValueEdits {
  const values = familyOf(layer.format) === 'tree' ? valuesOf(layer) : undefined;
  return new Map(
    paths.flatMap(parentsOf).flatMap((parent) => (values?.has(parent) === true ? [[parent, undefined]] : [])),
  );
}
