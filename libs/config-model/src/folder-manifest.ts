import { ConfigModelError } from './error.js';
import { placeOf } from './folder-layout.js';
import { decodeText } from './formats/encoding.js';
import { type NamespaceId, namespacePrefix } from './keyspace/keys.js';
import { formatRef, parseRef } from './keyspace/namespace-ref.js';

export const manifestFile = '.conclave.json';
const version = 1;

/** The settings of a document that its file cannot hold. */
export interface ManifestDocument extends NamespaceId {
  readonly file: string;
  /** The base namespaces, as `app/namespace`. */
  readonly extends: readonly string[];
  readonly isPublic?: boolean;
  /** True when the release has no values, so that an import accepts its empty file. */
  readonly isEmpty?: boolean;
  readonly description?: string;
}

export interface ManifestContent {
  readonly envs: readonly { readonly name: string; readonly isProduction?: boolean }[];
  readonly apps: readonly { readonly name: string; readonly description?: string }[];
  readonly documents: readonly ManifestDocument[];
}

/** The file `.conclave.json` at the root of an exported folder. */
export class FolderManifest implements ManifestContent {
  readonly envs: ManifestContent['envs'];
  readonly apps: ManifestContent['apps'];
  readonly documents: ManifestContent['documents'];
  private readonly byId: ReadonlyMap<string, ManifestDocument>;
  private readonly byRef: ReadonlyMap<string, ManifestDocument>;
  private readonly byFile: ReadonlyMap<string, ManifestDocument>;

  /** Of two entries for the same name, the later one takes precedence. */
  constructor({ envs = [], apps = [], documents = [] }: Partial<ManifestContent> = {}) {
    this.envs = [...indexed(envs, ({ name }) => name).values()];
    this.apps = [...indexed(apps, ({ name }) => name).values()];
    this.byId = indexed(documents, namespacePrefix);
    this.documents = [...this.byId.values()];
    this.byRef = indexed(this.documents, formatRef);
    this.byFile = indexed(this.documents, ({ file }) => file);
  }

  /** @throws ConfigModelError `invalid-document`. */
  static parse(bytes: Uint8Array): FolderManifest {
    try {
      return new FolderManifest(checkedContent(JSON.parse(decodeText(bytes))));
    } catch (error) {
      throw new ConfigModelError(
        'invalid-document',
        `${manifestFile} is invalid: ${(error as Error).message}`,
      );
    }
  }

  entryAt(file: string): ManifestDocument | undefined {
    return this.byFile.get(file.normalize());
  }

  /** A file that was moved or copied to another environment keeps the settings of its namespace. */
  settingsOf(id: NamespaceId): ManifestDocument | undefined {
    return this.byId.get(namespacePrefix(id)) ?? this.byRef.get(formatRef(id));
  }

  with({ envs = [], apps = [], documents = [] }: Partial<ManifestContent>): FolderManifest {
    return new FolderManifest({
      envs: [...this.envs, ...envs],
      apps: [...this.apps, ...apps],
      documents: [...this.documents, ...documents],
    });
  }

  render(): string {
    const { envs, apps, documents } = this;
    return `${JSON.stringify({ version, envs, apps, documents }, undefined, 2)}\n`;
  }
}

function indexed<T>(items: readonly T[], keyOf: (item: T) => string): ReadonlyMap<string, T> {
  return new Map(items.map((item) => [keyOf(item), item]));
}

type Fields = Readonly<Record<string, unknown>>;

/** The type of each field, by list. A question mark makes the field optional. */
const fieldTypes = {
  envs: { name: 'string', isProduction: 'boolean?' },
  apps: { name: 'string', description: 'string?' },
  documents: {
    file: 'string',
    env: 'string',
    app: 'string',
    namespace: 'string',
    isPublic: 'boolean?',
    isEmpty: 'boolean?',
    description: 'string?',
  },
} as const;

function checkedContent(value: unknown): Partial<ManifestContent> {
  const root = (value ?? {}) as Fields;
  if (root['version'] !== version)
    throw new Error(`version must be ${version}; a later one needs a newer Conclave`);
  for (const [list, types] of Object.entries(fieldTypes)) {
    const { [list]: items = [] } = root;
    if (!Array.isArray(items)) throw new Error(`${list} must be a list`);
    for (const [at, item] of items.entries()) checkFields((item ?? {}) as Fields, types, `${list}[${at}]`);
  }
  const content = root as Partial<ManifestContent>;
  content.documents?.forEach(checkDocument);
  return content;
}

function checkFields(item: Fields, types: Readonly<Record<string, string>>, path: string): void {
  for (const [name, type] of Object.entries(types)) {
    const fits = item[name] === undefined ? type.endsWith('?') : type.startsWith(typeof item[name]);
    if (!fits) throw new Error(`${path}.${name} must be a ${type.replace('?', '')}`);
  }
}

function checkDocument(document: ManifestDocument, at: number): void {
  // An export deletes a listed file when it replaces it, so the path must be that of this document.
  const place = placeOf(document.file, document.env, document);
  const isOwnPath = place.kind === 'document' && namespacePrefix(place.id) === namespacePrefix(document);
  if (!isOwnPath || document.file.includes('\\')) {
    throw new Error(`documents[${at}].file does not match its env, app and namespace`);
  }
  const bases: unknown = document.extends;
  if (!Array.isArray(bases) || !bases.every((base) => typeof base === 'string')) {
    throw new Error(`documents[${at}].extends must be a list of app/namespace`);
  }
  bases.forEach(parseRef);
}
