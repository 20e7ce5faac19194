import {
  type DraftDocument,
  type EffectiveConfig,
  maskedChanges,
  type NamespaceState,
} from '@conclave/center-api';
import { formatRef, type SecretPaths, valuesOf } from '@conclave/config-model';
import { type DeclaredSecrets } from './declared-secrets.js';

/** Masks the diffs of a draft. Its text stays as it is stored, so a client never saves a mask. */
export function maskedDraft(draft: DraftDocument, secrets: SecretPaths): DraftDocument {
  const { changes, conflicts } = draft;
  return {
    ...draft,
    changes: maskedChanges(changes, secrets),
    ...(conflicts && { conflicts: maskedChanges(conflicts, secrets) }),
  };
}

/** Adds the paths to mask. Other teams learn only those that have a value in the release that they can read. */
export function withSecretPaths(state: NamespaceState, secrets: SecretPaths): NamespaceState {
  if (secrets.paths.length === 0) return state;
  const { isReadOnly, current, draft } = state;
  const secretPaths = isReadOnly ? secrets.cleartextIn((current && valuesOf(current)) ?? []) : secrets.paths;
  return secretPaths.length === 0
    ? state
    : { ...state, secretPaths, draft: draft && maskedDraft(draft, secrets) };
}

/** Marks the inherited values that are secret in the namespace that they come from. */
export async function withInheritedSecrets(
  declared: DeclaredSecrets,
  env: string,
  effective: EffectiveConfig,
): Promise<EffectiveConfig> {
  const origins = new Map(effective.inherited.map(({ origin }) => [formatRef(origin), origin]));
  const secrets = new Map<string, SecretPaths>();
  for (const [name, origin] of origins) secrets.set(name, await declared.of({ ...origin, env }));
  const inherited = effective.inherited.map((one) =>
    secrets.get(formatRef(one.origin))?.hides(one.path, one.value)
      ? { ...one, isSecret: true as const }
      : one,
  );
  return { ...effective, inherited };
}
