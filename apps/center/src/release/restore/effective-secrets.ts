import {
  type ConfigValue,
  familyOf,
  formatRef,
  leafChanges,
  type NamespaceId,
  plainPath,
  sealedTextsIn,
  valuesOf,
} from '@conclave/config-model';
import { type Layer, type Origin } from '../../pipeline/changes/effective-values.js';
import { type Masking } from '../../pipeline/changes/masking.js';
import { type Deviation, deviations, effectiveValues, type Values } from './base-overrides.js';
import { withEdits } from './document-edits.js';

/** The secrets that the readers of one namespace have now, whichever document has them. */
export class EffectiveSecrets {
  private constructor(
    private readonly masking: Masking,
    private readonly id: NamespaceId,
    private readonly values: Values,
    /** Their paths without escapes. */
    private readonly names: readonly string[],
  ) {}

  /** @param layers the current bases, followed by the namespace's own release. */
  static async of(masking: Masking, layers: readonly Layer[]): Promise<EffectiveSecrets> {
    const [{ id }, values] = [layers.at(-1)!, effectiveValues(layers)];
    const names: string[] = [];
    for (const [name, { path, value, origin }] of values)
      if (await isSecret(masking, [id, origin.layer.id], path, [value])) names.push(name);
    return new EffectiveSecrets(masking, id, values, names);
  }

  /** The values in which these layers add, change or remove a secret. */
  async changedBy(layers: readonly Layer[]): Promise<readonly Deviation[]> {
    const changed: Deviation[] = [];
    for (const deviation of deviations(this.values, effectiveValues(layers)))
      if (await this.isSecretChange(deviation)) changed.push(deviation);
    return changed;
  }

  /** In JSON and YAML, a value replaces the secrets below its path, and an object replaces a secret. */
  isReplacedBy({ name, to }: Deviation): boolean {
    if (to === undefined || familyOf(to.layer.format) !== 'tree') return false;
    return this.names.some((secret) => secret !== name && overlaps(secret, name));
  }

  private async isSecretChange(deviation: Deviation): Promise<boolean> {
    const { from, to } = deviation;
    const ids = [this.id, from?.layer.id, to?.layer.id].filter((id) => id !== undefined);
    // Comparing the cleartext of two namespaces would let a user test guesses of another team's secret.
    const isSameDocument = from && to && formatRef(from.layer.id) === formatRef(to.layer.id);
    for (const { path, before, after } of leafChanges(deviation)) {
      if (!(await isSecret(this.masking, ids, path, [before, after]))) continue;
      if (!isSameDocument || (await this.cleartext(from, before)) !== (await this.cleartext(to, after)))
        return true;
    }
    return false;
  }

  private async cleartext({ layer, path }: Origin, text?: ConfigValue): Promise<ConfigValue | undefined> {
    if (typeof text !== 'string') return text;
    return (await this.masking.cipher(layer.id))?.decrypt({ path, text }) ?? text;
  }
}

/**
 * Undoes these changes as far as the document itself can, without copying a value of a base.
 *
 * @returns the document, and the paths at which it now hides an inherited secret.
 */
export function withoutChanges(
  document: Layer,
  changes: readonly Deviation[],
): { readonly layer: Layer; readonly hidden: readonly string[] } {
  const isTree = familyOf(document.format) === 'tree';
  const own = [...(valuesOf(document)?.keys() ?? [])];
  const [removed, set] = [new Map<string, undefined>(), new Map<string, ConfigValue>()];
  for (const { name, path, before, from, to } of changes) {
    const isReplacing = (other: string): boolean => (isTree ? overlaps(other, name) : other === name);
    if (from === undefined) {
      const isInTheWay = changes.some((other) => other.from !== undefined && isReplacing(other.name));
      if (isTree && to!.layer.isVisible && !isInTheWay) set.set(path, null);
      continue;
    }
    for (const each of own) if (isReplacing(plainPath(each))) removed.set(each, undefined);
    if (formatRef(from.layer.id) === formatRef(document.id)) set.set(from.path, before!);
  }
  const hidden = [...set].flatMap(([path, value]) => (value === null ? path : []));
  return { layer: withEdits(withEdits(document, removed), set), hidden };
}

async function isSecret(
  masking: Masking,
  ids: readonly NamespaceId[],
  path: string,
  values: readonly (ConfigValue | undefined)[],
): Promise<boolean> {
  if (values.some((value) => sealedTextsIn(value).length > 0)) return true;
  for (const id of ids) if ((await masking.secretPaths(id)).hides(path, ...values)) return true;
  return false;
}

function overlaps(a: string, b: string): boolean {
  return `${a}.`.startsWith(`${b}.`) || `${b}.`.startsWith(`${a}.`);
}
