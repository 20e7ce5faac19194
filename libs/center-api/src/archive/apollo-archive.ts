import { renderDocument } from '@conclave/config-model';
import { type ArchivedDocument, DocumentRejection, formatNamed } from './archived-document.js';
import { type SourceReading } from './source-reading.js';

/**
 * The path of a document in an export of Apollo's portal: `<owner>/<app>/<env>/<app>+<cluster>+<namespace>`,
 * or a part of it. The file has a list of items in JSON. In a full export, each namespace also has an
 * `.appnamespace.metadata` file, which says whether the namespace is public.
 */
const documentPath = /(?:^|\/)([^/+]+)\+([^/+]+)\+([^/]+)$/;
const metadata = /\.metadata$/;
/** Names without one of these endings are properties files. */
const otherFormats = /\.(json|ya?ml|xml|txt)$/;

interface ApolloItem {
  readonly key: string;
  readonly value?: string | null;
  readonly comment?: unknown;
  readonly lineNum?: number;
}

/** A namespace as its app declares it, for all environments and clusters. */
export interface ApolloDeclaration {
  readonly app: string;
  readonly name: string;
  readonly isPublic: boolean;
  readonly description?: string;
}

export function isApolloFile(path: string): boolean {
  return documentPath.test(path) || metadata.test(path);
}

/** True for a path that is unlikely in any other layout. */
export function isApolloDocument(path: string): boolean {
  const [, app, cluster] = documentPath.exec(path) ?? [];
  if (app === undefined || metadata.test(path)) return false;
  return cluster === 'default' || path.split('/').at(-3) === app;
}

/** Reads the documents without their inheritance, which `apollo-inheritance.ts` adds. */
export function readApolloDocuments(
  reading: SourceReading,
  files: readonly string[],
): readonly ApolloDeclaration[] {
  const declarations: ApolloDeclaration[] = [];
  for (const file of files) {
    if (file.endsWith('.appnamespace.metadata'))
      reading.read(file, (text) => void declarations.push(declarationOf(text)));
    else if (!metadata.test(file)) readDocument(reading, file);
  }
  return declarations;
}

/**
 * Reads the file that the Export button of a namespace saves: a list of items under a name such as
 * `application.properties` or `redis.yml`. Returns undefined for any other file.
 *
 * @throws DocumentRejection
 */
export function apolloButtonExport(document: ArchivedDocument): ArchivedDocument | undefined {
  const { file, namespace, format, content } = document;
  const isProperties = format === 'properties';
  if (!isItemList(content, isProperties)) return undefined;
  // As in an archive, the extension of any other format is a part of the namespace's name.
  const extension = isProperties ? '' : file.slice(file.lastIndexOf('.'));
  return {
    ...document,
    namespace: namespace + extension,
    content: contentOf(content, isProperties),
    isFromApollo: true,
  };
}

/** In the other formats, a list of objects is valid content, so only a field of Apollo's items identifies them. */
function isItemList(text: string, isProperties: boolean): boolean {
  return /^\s*\[\s*[{\]]/.test(text) && (isProperties || text.includes('"lineNum"'));
}

function readDocument(reading: SourceReading, file: string): void {
  const [, app = '', cluster = '', name = ''] = documentPath.exec(file) ?? [];
  const env = file.split('/').at(-2);
  const namespace = name.replace(/\.properties$/, '');
  const extension = otherFormats.exec(name)?.[1];
  const format = extension === undefined ? 'properties' : formatNamed(extension);
  reading.read(file, (text) => ({
    file,
    ...(env === undefined ? {} : { env }),
    app,
    // Every instance reads the default cluster. Other clusters have no counterpart here, so their name
    // becomes part of the namespace.
    namespace: cluster === 'default' ? namespace : `${namespace}+${cluster}`,
    format,
    content: contentOf(text, format === 'properties'),
  }));
}

function declarationOf(text: string): ApolloDeclaration {
  const { name, appId, isPublic, comment } = (jsonOf(text) ?? {}) as Readonly<Record<string, unknown>>;
  if (typeof name !== 'string' || typeof appId !== 'string')
    throw new DocumentRejection(
      'the metadata is invalid, so its namespace is not made public; export it from Apollo again',
    );
  const described = typeof comment === 'string' && comment !== '' ? { description: comment } : {};
  return { app: appId, name, isPublic: isPublic === true, ...described };
}

/** Early versions of Apollo export the plain text instead of a list of items. */
function contentOf(text: string, isProperties: boolean): string {
  const json = jsonOf(text);
  const items = itemsOf(json);
  if (items === undefined) {
    checkPlainText(text, json, isProperties);
    return text;
  }
  // A JSON document can itself be a list of keys and values.
  if (!isProperties && !items.every(({ key }) => key === 'content' || key === '')) return text;
  if (!isProperties) return items.find(({ key }) => key === 'content')?.value ?? '';
  return [...items]
    .sort((a, b) => (a.lineNum ?? 0) - (b.lineNum ?? 0))
    .map(({ key, value, comment }) => {
      const hasComment = typeof comment === 'string' && comment !== '';
      const notes = hasComment ? comment.split(/\r\n|[\r\n]/).map(commentLine) : [];
      const line = key === '' ? '' : renderDocument('properties', new Map([[key, value ?? '']]), {});
      // An item without a key is a comment or an empty line.
      return notes.length === 0 ? line || '\n' : `${notes.join('\n')}\n${line}`;
    })
    .join('');
}

/** The properties parser would accept any JSON, complete or not, as one long key. */
function checkPlainText(text: string, json: unknown, isProperties: boolean): void {
  const expected = 'expected a JSON array of items such as [{"key":"a","value":"1"}]';
  const remedy = 'export it from Apollo again';
  if (isProperties && /^\s*\{\s*["}]/.test(text))
    throw new DocumentRejection(`${expected}, but found a JSON object; ${remedy}`);
  if (!isItemList(text, isProperties) && !(isProperties && Array.isArray(json))) return;
  const problem =
    json === undefined ? 'the JSON is invalid or truncated' : 'an item has no string key or value';
  throw new DocumentRejection(`${expected}, but ${problem}; ${remedy}`);
}

function commentLine(text: string): string {
  return /^[ \t]*[#!]/.test(text) ? text : `# ${text}`;
}

function itemsOf(value: unknown): readonly ApolloItem[] | undefined {
  if (!Array.isArray(value)) return undefined;
  const isItem = (item: unknown): item is ApolloItem => {
    const { key, value: text } = (item ?? {}) as Partial<ApolloItem>;
    return typeof key === 'string' && typeof (text ?? '') === 'string';
  };
  return value.every(isItem) ? value : undefined;
}

function jsonOf(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    return undefined;
  }
}
