import {
  type DocumentText,
  exposedValues,
  plainPath,
  valuesOf,
  valuesToEncrypt,
} from '@conclave/config-model';
import { secretPathsOf } from '../declared.js';
import { type NamespaceState } from '../namespace.js';
import { type ArchivedDocument } from './archived-document.js';
import { withOmittedSecrets } from './omitted-secrets.js';

export interface PlannedSecrets extends DocumentText {
  readonly keptSecrets?: readonly string[];
  readonly cleartext?: true;
  readonly cleartextSecrets: readonly string[];
  /** True when the config center will encrypt some values of the text. */
  readonly encrypts: boolean;
  readonly notices: readonly string[];
}

export const keptSecretsNotice = 'keeps the secrets that the file omits';

/** The text to save, with the secrets that the file omits, and notices about each secret that it affects. */
export function withSecrets(
  file: DocumentText,
  { encrypt = [], cleartextSecrets = [] }: ArchivedDocument,
  state: NamespaceState | undefined,
  cleartext: boolean,
): PlannedSecrets {
  const current = state?.current ?? undefined;
  const before = state?.draft?.problem === undefined ? (state?.draft ?? current) : current;
  const { content, kept, removed } = withOmittedSecrets(file, before);
  const text = { format: file.format, content };
  const places = encrypt.map((path) => ({ path }));
  const chosen = [...exposedValues(text, places).keys()];
  const replaced = [...valuesToEncrypt(text, before, current).keys()].filter(
    (path) => !chosen.includes(path),
  );
  const encrypted = new Set([...chosen, ...(cleartext ? [] : replaced)].map(plainPath));
  const declared =
    state?.secretPaths === undefined ? [] : secretPathsOf(state).cleartextIn(valuesOf(text) ?? []);
  return {
    ...text,
    ...(kept.length === 0 ? {} : { keptSecrets: kept }),
    ...(cleartext ? { cleartext } : {}),
    cleartextSecrets: [...new Set([...cleartextSecrets, ...declared.map(plainPath)])].filter(
      (path) => !encrypted.has(path),
    ),
    encrypts: encrypted.size > 0,
    notices: [
      ...pathsNotice(keptSecretsNotice, kept),
      ...pathsNotice('removes list items with their secrets', removed),
      ...pathsNotice('encrypts', chosen),
      ...pathsNotice(
        cleartext ? 'replaces secrets with cleartext' : 'encrypts the values that replace secrets',
        replaced,
      ),
      ...pathsNotice(
        'these were released in cleartext, which logs, backups and caches keep; change the credentials',
        current === undefined ? [] : [...exposedValues(current, places).keys()],
      ),
    ],
  };
}

export function pathsNotice(what: string, paths: readonly string[]): readonly string[] {
  return paths.length === 0 ? [] : [`${what}: ${paths.map((path) => path || 'the whole text').join(', ')}`];
}
