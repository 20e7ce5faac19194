/**
 * Imports and exports documents of the config center as files. This is a separate entry point, so that pages
 * load the code only when they need it.
 */
export {
  archivedFiles,
  noDocuments,
  readArchive,
  readSource,
  singleFile,
  type SourceOptions,
} from './archive.js';
export {
  type Archive,
  type ArchivedDocument,
  DocumentRejection,
  type ImportChoice,
  type ImportSource,
  type Layout,
  layouts,
  type ListedFile,
  type RejectedDocument,
} from './archived-document.js';
export {
  type ConfigExport,
  exportDocuments,
  type ExportedDocument,
  exportFiles,
  readExport,
  writeArchive,
} from './export-documents.js';
export { type EnvFileExport, readEnvExport } from './export-env-file.js';
export { ExistingNames } from './existing-names.js';
export {
  importDocuments,
  type ImportOptions,
  outcomeOf,
  rejectionError,
  writeImport,
} from './import-documents.js';
export { type ImportedDocument, type ImportPlan, planImport, type PlannedDocument } from './import-plan.js';
export { checkFileCount, type SourceFile } from './source-files.js';
export { isEnvName } from './source-layout.js';
export { type Comparison } from './stored-comparison.js';
