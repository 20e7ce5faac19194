import { type ChangedValue, type LeafChange, maskedChanges, shownChange } from '@conclave/center-api';
import {
  type ChangeNotes,
  dataKeyIdOf,
  type DocumentText,
  formatRef,
  leafChanges,
  type NamespaceId,
  sealedTextsIn,
  type SecretPaths,
  type ValueChange,
  valuesOf,
} from '@conclave/config-model';
import { type DeclaredSecrets } from '../../fleet/declared/declared-secrets.js';
import { changedValues } from '../../platform/namespace/changed-values.js';
import { includesRef } from '../../platform/namespace/dependents.js';
import { type DocumentSecrets } from '../keys/document-secrets.js';
import { isSecretsDisabled } from '../keys/master-keyring.js';
import { type NamespaceCipher } from '../keys/namespace-cipher.js';
import { type EffectiveLeaf } from './effective-values.js';

/** Turns changes into what users see of them. It lives for one request, and reads each namespace's keys once. */
export class Masking {
  private readonly paths = new Map<string, Promise<SecretPaths>>();
  private readonly ciphers = new Map<string, Promise<NamespaceCipher | undefined>>();

  constructor(
    private readonly declared: DeclaredSecrets,
    private readonly secrets: DocumentSecrets,
  ) {}

  /** The changes of one document, by its own paths. */
  async document(
    id: NamespaceId,
    before: DocumentText | undefined,
    after: DocumentText,
    notes?: ChangeNotes,
  ): Promise<readonly ChangedValue[]> {
    const changes = changedValues(before, after, notes);
    if (changes.length === 0) return changes;
    const [from, to] = [before && valuesOf(before), valuesOf(after)];
    const masked = maskedChanges(changes, await this.secretPaths(id)).map(async (change) => {
      if (change.isSecret !== true) return change;
      const { path, items } = change;
      const rotated = new Set<string>();
      for (const leaf of leafChanges({ path, before: from?.get(path), after: to?.get(path) }))
        if (await this.isReencrypted(id, path, leaf)) rotated.add(leaf.path);
      const marked = <Leaf extends LeafChange>(leaf: Leaf): Leaf =>
        rotated.has(leaf.path) ? { ...leaf, secretChange: 'reencrypted' } : leaf;
      return items === undefined ? marked(change) : { ...change, items: items.map(marked) };
    });
    return Promise.all(masked);
  }

  /** False when only the ciphertext differs. */
  async isChange({ from, to, ...leaf }: EffectiveLeaf): Promise<boolean> {
    if (from === undefined || to === undefined || !includesRef([from.layer.id], to.layer.id)) return true;
    return !(await this.isReencrypted(to.layer.id, to.path, leaf));
  }

  /** A value is secret if it is so in the namespace that has it, or in the one that inherits it. */
  async leaf(id: NamespaceId, { path, before, after, from, to }: EffectiveLeaf): Promise<LeafChange> {
    // The other side of a secret may be its cleartext, even if the secret itself is hidden.
    if ([before, after].some((value) => sealedTextsIn(value).length > 0))
      return shownChange({ path, before, after });
    let shown: readonly ChangedValue[] = [
      shownChange({
        path,
        before: from?.layer.isVisible === true ? before : undefined,
        after: to?.layer.isVisible === true ? after : undefined,
      }),
    ];
    for (const each of [id, from?.layer.id, to?.layer.id])
      if (each !== undefined) shown = maskedChanges(shown, await this.secretPaths(each));
    return shown[0]!;
  }

  private async isReencrypted(
    id: NamespaceId,
    path: string,
    { before, after }: ValueChange,
  ): Promise<boolean> {
    if (typeof before !== 'string' || typeof after !== 'string') return false;
    if (dataKeyIdOf(before) === undefined || dataKeyIdOf(after) === undefined) return false;
    const cipher = await this.cipher(id);
    const cleartext = cipher?.decrypt({ path, text: before });
    return cleartext !== undefined && cleartext === cipher?.decrypt({ path, text: after });
  }

  /** Undefined without the master key. */
  cipher(id: NamespaceId): Promise<NamespaceCipher | undefined> {
    return once(this.ciphers, id, () =>
      this.secrets.forDecrypting(id).catch((error: unknown) => {
        if (!isSecretsDisabled(error)) throw error;
        return undefined;
      }),
    );
  }

  secretPaths(id: NamespaceId): Promise<SecretPaths> {
    return once(this.paths, id, () => this.declared.of(id));
  }
}

function once<Value>(known: Map<string, Value>, id: NamespaceId, create: () => Value): Value {
  const value = known.get(formatRef(id)) ?? create();
  known.set(formatRef(id), value);
  return value;
}
