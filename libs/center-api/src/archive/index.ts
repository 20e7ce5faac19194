/**
 * Imports and exports documents of the config center as files. This is a separate entry point, so that pages
 * load the code only when they need it.
 */
export { readArchive } from './archive.js';
export { type Archive, type ArchivedDocument } from './archived-document.js';
export {
  type ConfigExport,
  type ExportedDocument,
  exportFiles,
  readExport,
  writeArchive,
} from './export-documents.js';
export { ExistingNames } from './existing-names.js';
export { importDocuments, type ImportedDocument, type ImportOptions } from './import-documents.js';
