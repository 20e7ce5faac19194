import { formatRef, isImportableName } from '@conclave/config-model';
import { type CenterClient } from '../center-client.js';
import { type ApolloDeclaration } from './apollo-archive.js';
import { type ArchivedDocument, withNotice } from './archived-document.js';
import { isReadAsKeys } from './convert-document.js';
import { ExistingNames } from './existing-names.js';

/**
 * Expresses Apollo's lookup with `extends`. Apollo reads the release of the instance's cluster, or of `default` if
 * the cluster has none. It does so in the app and in the owner of a public namespace, and merges the two by key.
 * A file format has a single key, so there the app's document replaces the public one.
 *
 * @param stored public namespaces of the config center, for an export that lacks their owners.
 */
export function withInheritance(
  documents: readonly ArchivedDocument[],
  declarations: readonly ApolloDeclaration[],
  stored: readonly ArchivedDocument[] = [],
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
    if (shared === undefined && mayOverride) {
      const notice = `no public namespace ${name} was found; if it overrides one, import its owner and repeat this import`;
      return withNotice(inheriting(result, bases), notice);
    }
    return isOverride || name !== document.namespace ? inheriting(result, bases) : result;
  });
}

function inheriting(document: ArchivedDocument, found: readonly ArchivedDocument[]): ArchivedDocument {
  const bases = found.filter(({ app, namespace }) => [app, namespace].every(isImportableName));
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
): Promise<readonly ArchivedDocument[]> {
  const names = await ExistingNames.read(center);
  const found: ArchivedDocument[] = [];
  const apps = new Set(documents.map(({ app }) => app));
  for (const env of new Set(documents.map((document) => document.env))) {
    const wanted = new Set(documents.filter((document) => document.env === env).map(nameOf));
    // Every Apollo app has its own private `application`.
    wanted.delete('application');
    const storedEnv = names.envNamed(env ?? defaultEnv);
    for (const { app, namespace, isPublic } of await center.namespaces(storedEnv)) {
      if (!isPublic || apps.has(app) || !wanted.has(nameOf({ namespace }))) continue;
      const { draft, current } = await center.namespace({ env: storedEnv, app, namespace });
      const text = current ?? draft;
      if (text === null) continue;
      const { format, content } = text;
      found.push({ file: '', ...(env === undefined ? {} : { env }), app, namespace, format, content });
    }
  }
  return found;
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
