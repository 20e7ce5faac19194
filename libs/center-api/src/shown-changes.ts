import {
  type ConfigValue,
  leafChanges,
  sealedTextsIn,
  SecretPaths,
  type ValueChange,
} from '@conclave/config-model';
import { type ChangedValue, type SecretChange } from './namespace.js';

const noSecrets = new SecretPaths();
const replacements: ReadonlySet<SecretChange> = new Set(['changed', 'encrypted', 'decrypted']);

/**
 * The one way to display a change: a secret has a kind instead of values, and a list that contains one has items.
 *
 * @param secrets the paths whose cleartext is secret too.
 */
export function shownChange(change: ValueChange, secrets: SecretPaths = noSecrets): ChangedValue {
  const { path, before, after } = change;
  if (!isEncrypted(before) && !isEncrypted(after) && !secrets.hides(path, before, after))
    return { path, ...(before === undefined ? {} : { before }), ...(after === undefined ? {} : { after }) };
  const leaves = leafChanges(change);
  if (leaves[0] === change) return { path, isSecret: true, secretChange: secretChangeOf(change) };
  return { path, isSecret: true, items: leaves.map((leaf) => shownChange(leaf, secrets)) };
}

/** Leaves out the values of changes that have cleartext at a secret path. */
export function maskedChanges(
  changes: readonly ChangedValue[],
  secrets: SecretPaths,
): readonly ChangedValue[] {
  return changes.map((change) => {
    const { path, before, after, items, ...rest } = change;
    if (items !== undefined) return { ...change, items: maskedChanges(items, secrets) };
    if (!secrets.hides(path, before, after)) return change;
    return { ...shownChange({ path, before, after }, secrets), ...rest };
  });
}

/**
 * The paths at which these changes replace one value of a secret with another. A change and its rollback have the same
 * result.
 */
export function replacedSecrets(
  holders: readonly { readonly changes: readonly ChangedValue[] }[],
): readonly string[] {
  const paths = holders
    .flatMap(({ changes }) => changes)
    .flatMap((change) => change.items ?? [change])
    .filter(({ isSecret, secretChange = 'changed' }) => isSecret === true && replacements.has(secretChange))
    .map(({ path }) => path);
  return [...new Set(paths)];
}

function secretChangeOf({ before, after }: ValueChange): SecretChange {
  if (before === undefined) return 'added';
  if (after === undefined || after === null || after === '') return 'removed';
  if (isEncrypted(before) === isEncrypted(after)) return 'changed';
  return isEncrypted(after) ? 'encrypted' : 'decrypted';
}

function isEncrypted(value: ConfigValue | undefined): boolean {
  return sealedTextsIn(value).length > 0;
}
