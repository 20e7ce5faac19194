import { InheritedSecrets, type SaveDraft, withInheritedSecretsKept } from '@conclave/center-api';
import { type ConclaveClient } from '@conclave/client';
import {
  ConfigModelError,
  type DocumentText,
  type DocumentVersion,
  formatRef,
  type NamespaceRef,
  plainPath,
  valuesOf,
} from '@conclave/config-model';
import { type Principal } from '../../platform/access/principal.js';
import { mergeBases, viewableBases } from '../../platform/namespace/inheritance.js';
import { currentVersion, type StoredNamespace } from '../../platform/namespace/stored-namespace.js';

type Request = DocumentText &
  Pick<SaveDraft, 'keepSecrets' | 'encrypt'> & { readonly bases: readonly NamespaceRef[] };

export interface TextWithKeptSecrets {
  readonly content: string;
  readonly kept: readonly string[];
  /** The request's paths to encrypt that still have a value. */
  readonly encrypt: readonly string[] | undefined;
}

/**
 * Protects inherited secrets from an import or a promotion. Only the center can, because it also reads the bases that
 * the caller cannot view.
 *
 * @param before the draft, or the current release if there is no draft.
 * @throws CenterError `invalid` (rejects) when the text would hide one of them.
 */
export async function keepInheritedSecrets(
  client: Pick<ConclaveClient, 'kv'>,
  principal: Principal,
  stored: StoredNamespace,
  before: DocumentVersion,
  request: Request,
): Promise<TextWithKeptSecrets> {
  const { keepSecrets, content, encrypt, bases } = request;
  const valid = valuesOf(before) === undefined ? currentVersion(stored) : before;
  if (keepSecrets === undefined || valid === undefined) return { content, kept: [], encrypt };
  const { inherited } = await mergeBases(client, stored.id.env, valid, bases).catch((error: unknown) => {
    // No instance can read bases that cannot be merged, and the import may be what repairs them.
    if (error instanceof ConfigModelError) return { inherited: [] };
    throw error;
  });
  const viewable = await viewableBases(client, principal, stored.id.env, bases);
  const result = withInheritedSecretsKept(
    request,
    new InheritedSecrets(inherited, bases.map(formatRef)),
    keepSecrets,
    bases.filter((base) => !viewable.includes(base)).map(formatRef),
  );
  const kept = new Set(result.kept.map(plainPath));
  return { ...result, encrypt: encrypt?.filter((path) => !kept.has(plainPath(path))) };
}
