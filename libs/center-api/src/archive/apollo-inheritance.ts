import { formatRef, isImportableName, type NamespaceRef, parseRef } from '@conclave/config-model';
import { allows } from '../access.js';
import { type CenterClient } from '../center-client.js';
import { type ApolloDeclaration } from './apollo-archive.js';
import { type ArchivedDocument, withNotice } from './archived-document.js';
import { isReadAsKeys } from './convert-document.js';
import { ExistingNames } from './existing-names.js';

/** What the config center knows about the owners that an export lacks. */
export interface StoredBases {
  readonly stored: readonly ArchivedDocument[];
  /** False when the user has no role in an environment, so that a public namespace may be missing. */
  readonly isComplete: boolean;
}

/**
 * Expresses Apollo's lookup with `extends`. Apollo reads the release of the instance's cluster, or of `default` if
 * the cluster has none. It does so in the app and in the owner of a public namespace, and merges the two by key.
 * A file format has a single key, so there the app's document replaces the public one.
 */
export function withInheritance(
  documents: readonly ArchivedDocument[],
  declarations: readonly ApolloDeclaration[],
  { stored, isComplete }: StoredBases = { stored: [], isComplete: true },
): readonly ArchivedDocument[] {
  const filled = new Map([...stored, ...documents].filter(hasValues).map((each) => [keyOf(each), each]));
  const all = new Map([...stored, ...documents].map((each) => [keyOf(each), each]));
  const declared = new Map(declarations.map((each) => [`${each.app}/${each.name}`, each]));
  const owners = new Map(declarations.filter(({ isPublic }) => isPublic).map(({ name, app }) => [name, app]));
  for (const each of stored) if (!owners.has(nameOf(each))) owners.set(nameOf(each), each.app);
  return documents.map((document) => {
    const name = nameOf(document);
    const own = declared.get(`${document.app}/${name}`);
    const owner = own === undefined ? (owners.get(name) ?? document.app) : document.app;
    const lookUp = (app: string): ArchivedDocument | undefined =>
      filled.get(keyOf({ ...document, app })) ?? all.get(keyOf({ ...document, app, namespace: name }));
    const isOverride = owner !== document.app;
    const shared = isOverride ? lookUp(owner) : undefined;
    const fallback = lookUp(document.app);
    const bases = [shared, fallback === document ? undefined : fallback].filter((base) => base !== undefined);
    const described = own?.description === undefined ? {} : { description: own.description };
    const result = { ...document, ...described, ...(own?.isPublic === true ? { isPublic: true } : {}) };
    // Apollo prefixes public names with a department and a dot.
    const mayOverride = isOverride || (own === undefined && /\.(?!(?:json|ya?ml|xml|txt)$)/.test(name));
    if (!mayOverride && name === document.namespace) return result;
    const linked = { ...inheriting(result, bases), replacedBases: lookupRefs(document, owner) };
    return shared === undefined && mayOverride
      ? withNotice(linked, missingBaseNotice(name, isComplete))
      : linked;
  });
}

function missingBaseNotice(name: string, isComplete: boolean): string {
  if (isComplete)
    return `no public namespace ${name} was found; if this file overrides one, import the app that owns it, then run this import again`;
  return (
    `no public namespace ${name} was found in the apps that you have permission to view; if this file overrides one, ` +
    'ask an administrator to run this import, or for the viewer role in that environment'
  );
}

/** The namespaces that Apollo's lookup decides between. An export says nothing about links to any other. */
function lookupRefs(document: ArchivedDocument, owner: string): readonly string[] {
  return [document.app, owner]
    .flatMap((app) => [nameOf(document), document.namespace].map((namespace) => ({ app, namespace })))
    .filter(hasValidName)
    .map(formatRef);
}

function hasValidName({ app, namespace }: NamespaceRef): boolean {
  return [app, namespace].every(isImportableName);
}

function inheriting(document: ArchivedDocument, found: readonly ArchivedDocument[]): ArchivedDocument {
  const bases = found.filter(hasValidName);
  if (document.format === 'properties') {
    const [shared, own] = bases;
    if (shared === undefined || own === undefined) return { ...document, extends: bases.map(formatRef) };
    // The default cluster itself extends the public namespace, and inheritance has only one level.
    const copy = { ...document, content: own.content, extends: [formatRef(shared)] };
    return hasValues(own) ? withNotice(copy, `copied from ${own.app}/${own.namespace}`) : copy;
  }
  const base = bases.findLast(hasValues);
  if (base === undefined || hasValues(document)) return { ...document, extends: [] };
  if (isReadAsKeys(base)) return { ...document, extends: [formatRef(base)] };
  const notice = `copied from ${base.app}/${base.namespace}, because text cannot be extended`;
  return withNotice({ ...document, content: base.content, extends: [] }, notice);
}

/** Reads the public namespaces of other apps that have the name of one of these documents. */
export async function storedBases(
  center: CenterClient,
  documents: readonly ArchivedDocument[],
  defaultEnv: string,
): Promise<StoredBases> {
  const [names, { grants }] = await Promise.all([ExistingNames.read(center), center.session()]);
  let isComplete = true;
  const found: ArchivedDocument[] = [];
  const apps = new Set(documents.map(({ app }) => app));
  for (const env of new Set(documents.map((document) => document.env))) {
    const wanted = new Set(documents.filter((document) => document.env === env).map(nameOf));
    // Every Apollo app has its own private `application`.
    wanted.delete('application');
    const storedEnv = names.envNamed(env ?? defaultEnv);
    isComplete &&= allows(grants, 'viewer', { env: storedEnv });
    for (const { app, namespace, isPublic } of await center.namespaces(storedEnv)) {
      if (!isPublic || apps.has(app) || !wanted.has(nameOf({ namespace }))) continue;
      const { draft, current } = await center.namespace({ env: storedEnv, app, namespace });
      const text = current ?? draft;
      if (text === null) continue;
      const { format, content } = text;
      found.push({ file: '', ...(env === undefined ? {} : { env }), app, namespace, format, content });
    }
  }
  const known = new Map([...documents, ...found].map((each) => [keyOf(each), each]));
  for (const document of documents) {
    for (const base of await linkedBases(center, names, document, defaultEnv))
      found.push(known.get(keyOf(base)) ?? base);
  }
  return { stored: found, isComplete };
}

/**
 * An existing link reveals the owner of a public namespace, even to a user who cannot view it. The content of such a
 * base is a placeholder that is never copied: a base that can be extended is linked instead.
 */
async function linkedBases(
  center: CenterClient,
  names: ExistingNames,
  document: ArchivedDocument,
  defaultEnv: string,
): Promise<readonly ArchivedDocument[]> {
  const { app, namespace, format } = document;
  const id = { env: names.envNamed(document.env ?? defaultEnv), app, namespace };
  if (format === 'text' || nameOf(document) === 'application') return [];
  if (!hasValidName(id) || !(await names.has(id))) return [];
  const { draft, current } = await center.namespace(id);
  return ((draft ?? current)?.extends ?? [])
    .map(parseRef)
    .filter((base) => base.app !== app && nameOf(base) === nameOf(document))
    .map((base) => ({ ...document, ...base, content: '{}' }));
}

/** The name in Apollo, without the cluster. */
function nameOf({ namespace }: Pick<ArchivedDocument, 'namespace'>): string {
  return namespace.replace(/\+[^+]*$/, '');
}

function keyOf({ env, app, namespace }: ArchivedDocument): string {
  return JSON.stringify([env, app, namespace]);
}

function hasValues({ format, content }: ArchivedDocument): boolean {
  return (format === 'properties' ? /^[ \t\f]*[^\s#!]/m : /\S/).test(content);
}
