import {
  beginningsOf,
  ConfigModelError,
  type ConfigValue,
  type DocumentFormat,
  type DocumentText,
  editDocument,
  formatRef,
  isTree,
  leafChanges,
  mapsAbove,
  plainPath,
  valuesOf,
} from '@conclave/config-model';
import { type CenterClient } from './center-client.js';
import { CenterError } from './failure.js';
import { type NamespaceState, type Transfer } from './namespace.js';
import { fillsEverySecret, hasSecret, isBlank, SecretGaps } from './secret-gaps.js';
import { type InheritedValue } from './sharing.js';

/** What a document inherits, as far as the caller can view it. */
export interface Inheritance {
  readonly inherited: readonly InheritedValue[];
  readonly hasHiddenBases: boolean;
}

/** @param side `draft` reads the current release if there is no valid draft. */
export async function readInheritance(
  center: CenterClient,
  state: NamespaceState | undefined,
  side: 'draft' | 'current',
): Promise<Inheritance> {
  const none = { inherited: [], hasHiddenBases: false };
  const of = side === 'draft' && state?.draft && state.draft.problem === undefined ? 'draft' : 'current';
  if (state === undefined || (state[of]?.extends ?? []).length === 0) return none;
  try {
    const { inherited, hiddenBases } = await center.effective(state, of);
    return { inherited, hasHiddenBases: hiddenBases.length > 0 };
  } catch (error) {
    // Bases of another format cannot be merged, so they supply nothing.
    if (error instanceof CenterError && error.code === 'invalid') return none;
    throw error;
  }
}

/**
 * The secrets among the inherited values. Imports, promotions and the drift check treat a value as a secret if it is
 * encrypted after inheritance, so these have the same protection as a document's own secrets.
 */
export class InheritedSecrets {
  readonly all: readonly InheritedValue[];
  private readonly byPath = new Map<string, InheritedValue>();
  private readonly byMap = new Map<string, InheritedValue>();
  private readonly byPrefix = new Map<string, InheritedValue>();

  /** @param bases the bases that remain, as `app/namespace`; default: all. */
  constructor(inherited: readonly InheritedValue[], bases?: readonly string[]) {
    this.all = inherited.filter(
      ({ value, origin }) => hasSecret(value) && bases?.includes(formatRef(origin)) !== false,
    );
    for (const secret of this.all) {
      this.byPath.set(plainPath(secret.path), secret);
      for (const map of mapsAbove(secret.path)) this.byMap.set(map, secret);
      for (const prefix of beginningsOf(plainPath(secret.path))) this.byPrefix.set(prefix, secret);
    }
  }

  at(path: string): InheritedValue | undefined {
    return this.byPath.get(plainPath(path));
  }

  /** The secret that instances would lose to this value of the document: one at, below or above its path. */
  replacedBy(format: DocumentFormat, path: string, value: ConfigValue): InheritedValue | undefined {
    const secret = this.at(path);
    if (secret !== undefined || format === 'properties') return secret;
    const below = isTree(value)
      ? undefined
      : (value === null ? this.byPrefix : this.byMap).get(plainPath(path));
    return below ?? mapsAbove(path).flatMap((map) => this.byPath.get(map) ?? [])[0];
  }
}

/**
 * Removes the values from a text that would replace inherited secrets unintentionally: the empty values of an import,
 * and all plain values of a promotion. The secrets stay inherited, so no ciphertext of a base is copied.
 *
 * @param hiddenBases the bases that the author cannot view, as `app/namespace`. The result does not depend on their values.
 * @throws CenterError `invalid` when that would also drop other values of the text. It names no value.
 */
export function withInheritedSecretsKept(
  document: DocumentText,
  secrets: InheritedSecrets,
  transfer: Transfer,
  hiddenBases: readonly string[] = [],
): { readonly content: string; readonly kept: readonly string[] } {
  const { format, content } = document;
  const values = secrets.all.length === 0 ? [] : [...(valuesOf(document) ?? [])];
  const kept = values.flatMap(([path, value]) => {
    const secret = secrets.replacedBy(format, path, value);
    if (secret === undefined) return [];
    if (transfer === 'promotion') return hasSecret(value) ? [] : [path];
    return leavesOut(secret, path, value, hiddenBases.includes(formatRef(secret.origin))) ? [path] : [];
  });
  if (kept.length === 0) return { content, kept };
  try {
    return { content: editDocument(format, content, new Map(kept.map((path) => [path, undefined]))), kept };
  } catch (error) {
    if (!(error instanceof ConfigModelError)) throw error;
    throw rejected(`'${kept.join("', '")}' would replace an inherited secret, and shares a YAML anchor`);
  }
}

/** True if a file's value only leaves the secret out. @throws CenterError when it also changes what contains it. */
function leavesOut(secret: InheritedValue, path: string, value: ConfigValue, isHidden: boolean): boolean {
  if (isBlank(value)) return true;
  if (plainPath(secret.path).length > plainPath(path).length)
    throw rejected(`'${path}' would hide the inherited secret '${secret.path}'`);
  if (!Array.isArray(secret.value) || fillsEverySecret(secret.value, value)) return false;
  // Comparing the items would confirm a guess of their values.
  if (isHidden)
    throw rejected(
      `'${path}' would replace a list with secrets from a base that you cannot view`,
      'give each item its secrets',
    );
  if (new SecretGaps().add(secret.value, value, path).isEmpty) return false;
  const changes = leafChanges({ path, before: secret.value, after: value });
  if (changes.every(({ before, after }) => hasSecret(before) && isBlank(after))) return true;
  throw rejected(
    `'${path}' would replace an inherited list without its secrets`,
    'give each item its secrets',
  );
}

function rejected(problem: string, alternative = 'change it with `conclave config set`'): CenterError {
  const message = `${problem}; nothing was saved; omit that key to keep inheriting it, or ${alternative}`;
  return new CenterError({ code: 'invalid', message, field: 'content' });
}
