import {
  dataKeyIdOf,
  type DocumentText,
  exposedValues,
  likelySecrets,
  plainPath,
  sealedTextsIn,
  valuesOf,
  valuesToEncrypt,
} from '@conclave/config-model';
import { secretPathsOf } from '../declared.js';
import { type InheritedSecrets, withInheritedSecretsKept } from '../inherited-secrets.js';
import { type NamespaceState } from '../namespace.js';
import { type ArchivedDocument } from './archived-document.js';
import { includersOf } from './included-secrets.js';
import { withStoredSecrets } from './omitted-secrets.js';

export interface PlannedSecrets extends DocumentText {
  readonly keptSecrets?: readonly string[];
  readonly cleartext?: true;
  /** Present when it differs from the paths that the user chose. */
  readonly encrypt?: readonly string[];
  readonly cleartextSecrets: readonly string[];
  /** True when the config center will encrypt some values of the text. */
  readonly encrypts: boolean;
  readonly notices: readonly string[];
}

export const keptSecretsNotice = 'keeps the secrets that the file omits';

/**
 * The text to save, with the secrets that the file omits, and notices about each secret that it affects.
 *
 * A recognized secret is encrypted only if its key is new. Instances that read it as cleartext may have no app key.
 */
export async function withSecrets(
  file: DocumentText,
  document: ArchivedDocument,
  { state, inherited }: { readonly state: NamespaceState | undefined; readonly inherited: InheritedSecrets },
  { cleartext, canEncrypt }: { readonly cleartext: boolean; readonly canEncrypt: () => Promise<boolean> },
): Promise<PlannedSecrets> {
  const { cleartextSecrets = [] } = document;
  const current = state?.current ?? undefined;
  const before = state?.draft?.problem === undefined ? (state?.draft ?? current) : current;
  const inheriting = withInheritedSecretsKept(file, inherited, 'import');
  const { content, removed, ...own } = withStoredSecrets({ ...file, content: inheriting.content }, state);
  const kept = [...own.kept, ...inheriting.kept];
  const leftOut = new Set(inheriting.kept.map(plainPath));
  const encrypt = (document.encrypt ?? []).filter((path) => !leftOut.has(plainPath(path)));
  const text = { format: file.format, content };
  const places = encrypt.map((path) => ({ path }));
  const chosen = [...exposedValues(text, places).keys()];
  const overriding = exposedValues(text, placesOf(inherited));
  const replaced = [...new Map([...valuesToEncrypt(text, before, current), ...overriding]).keys()].filter(
    (path) => !chosen.includes(path),
  );
  const encrypted = new Set([...chosen, ...(cleartext ? [] : replaced)].map(plainPath));
  const declared =
    state?.secretPaths === undefined ? [] : secretPathsOf(state).cleartextIn(valuesOf(text) ?? []);
  const exposed = withContainers(document, [...cleartextSecrets, ...declared], encrypted).filter(
    (path) => !encrypted.has(plainPath(path)),
  );
  const isNew = newKeys(before, current);
  const wanted = cleartext
    ? []
    : [...new Map(exposed.map((path) => [plainPath(path), path])).values()].filter(isNew);
  const recognized = wanted.length > 0 && (await canEncrypt()) ? wanted : [];
  for (const path of recognized) encrypted.add(plainPath(path));
  const including = includersOf(document, encrypted);
  for (const name of including) encrypted.add(name);
  return {
    ...text,
    ...(recognized.length + including.length + leftOut.size > 0 && {
      encrypt: [...encrypt, ...recognized, ...including],
    }),
    ...(kept.length === 0 ? {} : { keptSecrets: kept }),
    ...(cleartext ? { cleartext } : {}),
    cleartextSecrets: [...new Set(exposed.map(plainPath))].filter((path) => !encrypted.has(path)),
    encrypts: encrypted.size > 0,
    notices: [
      ...pathsNotice(keptSecretsNotice, kept),
      ...pathsNotice('removes list items with their secrets', removed),
      ...pathsNotice('encrypts', chosen),
      ...pathsNotice('encrypts new values that look like secrets', recognized.map(plainPath)),
      ...pathsNotice('encrypts values that include those secrets', including),
      ...pathsNotice(
        'the config center has no usable keyring, so it does not encrypt',
        recognized === wanted ? [] : wanted.map(plainPath),
      ),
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

/** The config center cannot encrypt in place of an application that uses its own key. */
function placesOf({ all }: InheritedSecrets): Parameters<typeof exposedValues>[1] {
  return all
    .filter(({ value }) => sealedTextsIn(value).some((text) => dataKeyIdOf(text) !== undefined))
    .map(({ path, value }) => (Array.isArray(value) ? { path, list: value } : { path }));
}

/** Adds the variables of a `.env` file that contain a suspected or encrypted value, by reference or literally. */
function withContainers(
  document: ArchivedDocument,
  suspected: readonly string[],
  encrypted: ReadonlySet<string>,
): readonly string[] {
  if (document.variables === undefined) return suspected;
  const secrets = [...suspected.map(plainPath), ...encrypted];
  return [...suspected, ...includersOf(document, secrets), ...likelySecrets(document.variables, secrets)];
}

/** A list is one value, so an item of an existing list is not new. */
function newKeys(...documents: readonly (DocumentText | undefined)[]): (path: string) => boolean {
  const values = documents.flatMap((document) => [...((document && valuesOf(document)) ?? [])]);
  const known = new Set(values.flatMap(([path, value]) => (value === '' ? [] : plainPath(path))));
  const lists = values.flatMap(([path, value]) => (Array.isArray(value) ? `${plainPath(path)}.` : []));
  return (path) => !known.has(plainPath(path)) && !lists.some((list) => plainPath(path).startsWith(list));
}

export function pathsNotice(what: string, paths: readonly string[]): readonly string[] {
  return paths.length === 0 ? [] : [`${what}: ${paths.map((path) => path || 'the whole text').join(', ')}`];
}
