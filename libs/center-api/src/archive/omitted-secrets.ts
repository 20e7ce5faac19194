import {
  ConfigModelError,
  type ConfigValue,
  type DocumentText,
  editDocument,
  parseStored,
  sameValue,
  valueAt,
  valuesOf,
} from '@conclave/config-model';
import { type NamespaceState } from '../namespace.js';
import { hasSecret, isBlank, SecretGaps } from '../secret-gaps.js';
import { DocumentRejection } from './archived-document.js';

export interface KeptSecrets {
  /** The file's text with the kept secrets. */
  readonly content: string;
  readonly kept: readonly string[];
  /** The paths of list items that have secrets, and that the file no longer has. */
  readonly removed: readonly string[];
}

/**
 * Adds the secrets of the existing document that a file omits or leaves empty.
 *
 * @throws DocumentRejection when the file has no place for one of them, or its list item is ambiguous.
 */
export function withOmittedSecrets(file: DocumentText, existing: DocumentText | undefined): KeptSecrets {
  const secrets = [...((existing && valuesOf(existing)) ?? [])].filter(([, value]) => hasSecret(value));
  if (secrets.length === 0) return { content: file.content, kept: [], removed: [] };
  const { values, tree } = parseStored(file.format, file.content);
  const found = new SecretGaps();
  for (const [path, value] of secrets) found.add(value, values.get(path) ?? valueAt(tree, path), path);
  if (found.ambiguous.length > 0) {
    throw new DocumentRejection(
      `it omits secrets, and its fields do not show which of its list items is the stored ${found.ambiguous.join(', ')}; ` +
        'put the secrets in the file, or use one import to add, remove or reorder items and another to change their fields',
    );
  }
  const kept = [...found.omitted.keys()];
  const content = kept.length === 0 ? file.content : edited(file, found.omitted);
  if (content !== undefined) return { content, kept, removed: found.removed };
  throw new DocumentRejection(
    `it omits secrets (${kept.join(', ')}), and its structure has no place for them; change the file, or remove them first with \`conclave config set --unset\``,
  );
}

/**
 * Adds the draft's secrets, or the release's if there is no draft. An invalid draft may lack a secret by mistake, so the
 * release supplies the rest.
 *
 * @throws DocumentRejection
 */
export function withStoredSecrets(file: DocumentText, state: NamespaceState | undefined): KeptSecrets {
  const current = state?.current ?? undefined;
  const drafted = withOmittedSecrets(file, state?.draft ?? current);
  if (state?.draft?.problem === undefined) return drafted;
  const { content, kept, removed } = withOmittedSecrets({ ...file, content: drafted.content }, current);
  return {
    content,
    kept: [...drafted.kept, ...kept],
    removed: [...new Set([...drafted.removed, ...removed])],
  };
}

/** A syntax error hides the paths of a draft's secrets, so they cannot be kept. @throws DocumentRejection */
export function checkUnreadableSecrets(file: DocumentText, state: NamespaceState | undefined): void {
  if (state?.draft?.problem === undefined || valuesOf(state.draft) !== undefined) return;
  const remaining = `${file.content}\n${state.current?.content ?? ''}`;
  // Properties may escape the colons of the prefix.
  const ciphertexts = [...state.draft.content.matchAll(/\benc\\?:v\d+\\?:[\w.-]+\\?:([\w-]+)/g)];
  if (ciphertexts.every(([, body]) => remaining.includes(body!))) return;
  throw new DocumentRejection(
    'the draft has a syntax error, so its unreleased secrets cannot be kept; correct it with `conclave config edit`, or discard it',
  );
}

/** Undefined when the edits fail, or would replace a value of the file. */
function edited(
  { format, content }: DocumentText,
  edits: ReadonlyMap<string, ConfigValue>,
): string | undefined {
  try {
    const text = editDocument(format, content, edits);
    const { values } = parseStored(format, text);
    const isIntact = [...parseStored(format, content).values].every(
      ([path, value]) => isBlank(value) || sameValue(value, {}) || values.has(path),
    );
    return isIntact ? text : undefined;
  } catch (error) {
    if (error instanceof ConfigModelError) return undefined;
    throw error;
  }
}
