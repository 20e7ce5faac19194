import {
  ConfigModelError,
  encodeFileName,
  FolderManifest,
  formatRef,
  type ManifestDocument,
  type NamespaceId,
  parseRef,
  placeOf,
} from '@conclave/config-model';
import { apolloButtonExport } from './apollo-archive.js';
import { type ArchivedDocument, DocumentRejection } from './archived-document.js';
import { invalidSource } from './source-files.js';
import { type SourceLayout } from './source-layout.js';
import { type SourceReading } from './source-reading.js';

export interface FolderOptions {
  /** The environment of documents whose path does not name one. */
  readonly env: string;
  /** The app of documents whose path does not name one. */
  readonly app?: string | undefined;
  /** Skips the documents of other environments. */
  readonly onlyEnv?: boolean | undefined;
  /** The user chose this one file, so it is a document even if its name suggests otherwise. */
  readonly isSingleFile?: boolean | undefined;
}

const documentation =
  /(?:^|\/)(?:[Rr]ead[Mm]e|README|LICEN[CS]E|CHANGELOG)(?:[._-][a-zA-Z]{2}){0,2}\.(?:txt|TXT)$/;

/** Reads files in the layout of `conclave dev` and of exports. */
export function readFolderDocuments(
  reading: SourceReading,
  files: readonly string[],
  { root, metadata }: SourceLayout,
  { env, app, onlyEnv = false, isSingleFile = false }: FolderOptions,
): void {
  const manifest = metadata === undefined ? new FolderManifest() : readManifest(reading, metadata);
  for (const file of files) {
    const inner = file.slice(root.length);
    const path = app === undefined || inner.includes('/') ? inner : `${encodeFileName(app)}/${inner}`;
    const place = placeOf(path, env, manifest.entryAt(path));
    if (place.kind === 'ignored') reading.skip(file, 'hidden or temporary file');
    else if (place.kind === 'misplaced') {
      const needsApp = place.cause === 'location' && !path.includes('/');
      const alternative = needsApp ? ', or specify the app (--app)' : '';
      const reason = `${place.problem}; ${place.remedy}${alternative}`;
      if (place.cause === 'name') reading.reject(file, reason);
      else reading.skip(file, reason, needsApp ? { needsApp } : {});
    } else if (documentation.test(path) && !isSingleFile && manifest.settingsOf(place.id) === undefined) {
      reading.skip(file, 'it is documentation; to make it a namespace, import this file alone');
    } else if (onlyEnv && place.id.env !== env) {
      reading.skip(file, `it belongs to another environment; import it with --env ${place.id.env}`);
    } else {
      const { id, format } = place;
      reading.read(file, (content) => {
        const document = { file, ...id, format, content };
        const settings = settingsOf(manifest, id);
        return settings === undefined
          ? (apolloButtonExport(document) ?? document)
          : { ...document, ...settings };
      });
    }
  }
}

/** Without its manifest an export would import without its bases, so this fails the whole import. */
function readManifest(reading: SourceReading, file: string): FolderManifest {
  try {
    return FolderManifest.parse(reading.bytes(file));
  } catch (error) {
    if (!(error instanceof ConfigModelError || error instanceof DocumentRejection)) throw error;
    const problem = error instanceof ConfigModelError ? error.message : `${file}: ${error.message}`;
    throw invalidSource(problem, 'fix the file or export again');
  }
}

function settingsOf(manifest: FolderManifest, id: NamespaceId): Partial<ArchivedDocument> | undefined {
  const entry: ManifestDocument | undefined = manifest.settingsOf(id);
  if (entry === undefined) return undefined;
  const { isPublic = false, description } = entry;
  const isProduction = manifest.envs.find(({ name }) => name === id.env)?.isProduction ?? false;
  const appDescription = manifest.apps.find(({ name }) => name === id.app)?.description;
  return {
    extends: entry.extends.map((base) => formatRef(parseRef(base))),
    // The entry of another environment says nothing about the existing bases in this one.
    ...(entry.env === id.env ? {} : { replacedBases: [] }),
    isPublic,
    ...(entry.isEmpty === true && { isExportedEmpty: true }),
    ...(description === undefined ? {} : { description }),
    exported: { isProduction, ...(appDescription === undefined ? {} : { appDescription }) },
  };
}
