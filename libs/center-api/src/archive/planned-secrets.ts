import { type DocumentText, exposedValues, plainPath } from '@conclave/config-model';
import { type InheritedSecrets, withInheritedSecretsKept } from '../inherited-secrets.js';
import { type NamespaceState } from '../namespace.js';
import { type ArchivedDocument } from './archived-document.js';
import { withStoredSecrets } from './omitted-secrets.js';

export interface PlannedSecrets extends DocumentText {
  readonly keptSecrets?: readonly string[];
  /** The chosen paths that the text has. */
  readonly encrypt: readonly string[];
  /** True when a chosen path has a value to encrypt. */
  readonly encrypts: boolean;
  readonly notices: readonly string[];
}

export const keptSecretsNotice = 'keeps the secrets that the file omits';

/** The text to save, with the secrets that the file omits, and notices about those and the chosen secrets. */
export function withSecrets(
  file: DocumentText,
  document: ArchivedDocument,
  { state, inherited }: { readonly state: NamespaceState | undefined; readonly inherited: InheritedSecrets },
): PlannedSecrets {
  const current = state?.current ?? undefined;
  const inheriting = withInheritedSecretsKept(file, inherited, 'import');
  const { content, removed, ...own } = withStoredSecrets({ ...file, content: inheriting.content }, state);
  const kept = [...own.kept, ...inheriting.kept];
  const leftOut = new Set(inheriting.kept.map(plainPath));
  const encrypt = (document.encrypt ?? []).filter((path) => !leftOut.has(plainPath(path)));
  const text = { format: file.format, content };
  const places = encrypt.map((path) => ({ path }));
  const chosen = [...exposedValues(text, places).keys()];
  return {
    ...text,
    ...(kept.length === 0 ? {} : { keptSecrets: kept }),
    encrypt,
    encrypts: chosen.length > 0,
    notices: [
      ...pathsNotice(keptSecretsNotice, kept),
      ...pathsNotice('removes list items with their secrets', removed),
      ...pathsNotice('encrypts', chosen),
      ...pathsNotice(
        'these were released in cleartext, which logs, backups and caches keep; change the credentials',
        current === undefined ? [] : [...exposedValues(current, places).keys()],
      ),
    ],
  };
}

export function pathsNotice(what: string, paths: readonly string[]): readonly string[] {
  return paths.length === 0 ? [] : [`${what}: ${pathList(paths)}`];
}

export function pathList(paths: readonly string[]): string {
  return paths.map((path) => path || 'the whole text').join(', ');
}
