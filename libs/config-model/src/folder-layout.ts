import { decodeFileName, encodeFileName, escapeFileName, isIgnoredName } from './file-names.js';
import { type DocumentFormat } from './formats/document.js';
import { type NamespaceId } from './keyspace/keys.js';
import { isImportableName } from './keyspace/names.js';

/**
 * The location of a document in a folder:
 *
 * `<folder>/<app>/<namespace>.<extension>` for the environment that `conclave dev` was started with, and
 * `<folder>/<app>/<env>/<namespace>.<extension>` for any environment.
 */
const formats: ReadonlyMap<string, DocumentFormat> = new Map([
  ['.yaml', 'yaml'],
  ['.yml', 'yaml'],
  ['.json', 'json'],
  ['.properties', 'properties'],
  ['.txt', 'text'],
]);

/** The format that the extension of a file stands for, if any. */
export function formatOfFile(path: string): DocumentFormat | undefined {
  return formats.get(path.slice(path.lastIndexOf('.')).toLowerCase());
}

/** The path at which the document of a namespace is written. It never leaves the folder. */
export function fileOf(id: NamespaceId, format: DocumentFormat): string {
  return new FolderPaths().assign(id, format);
}

/** Assigns paths that stay distinct on a case-insensitive file system. */
export class FolderPaths {
  /** The spelling of each file and folder, by its case-folded path. */
  private readonly spellings = new Map<string, string>();

  /** @param existing files that are already in the folder, and keep their spelling. */
  constructor(existing: readonly string[] = []) {
    for (const segments of existing.map((file) => file.split('/'))) {
      for (let end = 1; end <= segments.length; end += 1) this.claim(segments.slice(0, end).join('/'));
    }
  }

  assign({ env, app, namespace }: NamespaceId, format: DocumentFormat): string {
    const extension = [...formats].find(([, each]) => each === format)?.[0];
    const folder = this.child(`${this.child('', app)}/`, env);
    return this.child(`${folder}/`, namespace, extension);
  }

  private child(parent: string, name: string, extension?: string): string {
    const readable = parent + encodeFileName(name, extension);
    return this.claim(readable) ? readable : parent + escapeFileName(name, extension);
  }

  private claim(path: string): boolean {
    const folded = path.toLowerCase().toUpperCase();
    if (!this.spellings.has(folded)) this.spellings.set(folded, path);
    return this.spellings.get(folded) === path;
  }
}

/** The part of a path that keeps a file from being a document. */
type Misplacement = 'extension' | 'location' | 'name';

export type Placed =
  | { readonly kind: 'document'; readonly id: NamespaceId; readonly format: DocumentFormat }
  /** The file is not meant to be a document. */
  | { readonly kind: 'ignored' }
  | {
      readonly kind: 'misplaced';
      readonly cause: Misplacement;
      readonly problem: string;
      readonly remedy: string;
    };

/**
 * Finds the meaning of a file from its path in the folder, with `/` as the separator.
 *
 * @param listed the manifest's entry for this file, which has shortened names in full.
 */
export function placeOf(path: string, defaultEnv: string, listed?: NamespaceId): Placed {
  if (path.split('/').some(isIgnoredName)) return { kind: 'ignored' };
  const format = formatOfFile(path);
  if (format === undefined) {
    return misplaced(
      'extension',
      'unsupported file extension',
      `use one of ${[...formats.keys()].join(', ')}`,
    );
  }
  const names = path.slice(0, path.lastIndexOf('.')).split('/').map(decodeFileName);
  if (names.length < 2 || names.length > 3) {
    const remedy = 'move it to <app>/<namespace>.<extension> or <app>/<env>/<namespace>.<extension>';
    return misplaced('location', 'the path does not name an app', remedy);
  }
  const id = {
    app: names[0] ?? listed?.app ?? '',
    env: names.length === 2 ? defaultEnv : (names[1] ?? listed?.env ?? ''),
    namespace: names.at(-1) ?? listed?.namespace ?? '',
  };
  if (Object.values(id).every(isImportableName)) return { kind: 'document', id, format };
  return names.includes(undefined)
    ? misplaced('name', 'the name was shortened by an export', "restore the export's .conclave.json")
    : misplaced('name', 'invalid name', "use 1 to 255 bytes, and neither '.' nor '..'");
}

function misplaced(cause: Misplacement, problem: string, remedy: string): Placed {
  return { kind: 'misplaced', cause, problem, remedy };
}

/** The text to write to a document's file. Readers drop one byte-order mark, so a leading one is doubled. */
export function fileTextOf(content: string): string {
  return content.startsWith('\uFEFF') ? `\uFEFF${content}` : content;
}
