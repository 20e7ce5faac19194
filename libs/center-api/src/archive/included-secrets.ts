import { isSealed, plainPath, valuesOf, variablesIncluding } from '@conclave/config-model';
import { type InheritedSecrets } from '../inherited-secrets.js';
import { type NamespaceState } from '../namespace.js';
import { type ArchivedDocument, DocumentRejection } from './archived-document.js';

/** The variables that the expansion filled with one of these secrets. An empty secret reveals nothing. */
export function includersOf(
  { variables, references }: ArchivedDocument,
  secrets: Iterable<string>,
): string[] {
  if (references === undefined) return [];
  return variablesIncluding(
    references,
    [...secrets].filter((name) => variables?.get(name) !== ''),
  );
}

/**
 * Also encrypts the variables that include a chosen or stored secret, even if they are stored in cleartext today.
 *
 * @throws DocumentRejection for a reference to a stored secret that the file leaves empty.
 */
export function withIncludedSecrets<Document extends ArchivedDocument>(
  document: Document,
  state: NamespaceState | undefined,
  inherited: InheritedSecrets,
): Document {
  const { references, variables, encrypt = [] } = document;
  if (references === undefined || references.size === 0) return document;
  const stored = state === undefined ? [] : storedSecrets(state, inherited);
  for (const name of stored.filter((each) => variables?.get(each) === '')) {
    const [user] = variablesIncluding(references, [name]);
    if (user === undefined) continue;
    throw new DocumentRejection(
      `${user} refers to the secret ${name}, which the file leaves empty; put its value in the file, or omit ${user}`,
    );
  }
  const included = includersOf(document, [...encrypt, ...stored]);
  return { ...document, encrypt: [...encrypt, ...included] };
}

/** The config center also encrypts a value that overrides an inherited secret. */
function storedSecrets({ draft, current }: NamespaceState, inherited: InheritedSecrets): readonly string[] {
  return [
    ...[draft, current].flatMap((document) => [...((document && valuesOf(document)) ?? [])]),
    ...inherited.all.map(({ path, value }) => [path, value] as const),
  ].flatMap(([path, value]) => (typeof value === 'string' && isSealed(value) ? [plainPath(path)] : []));
}
