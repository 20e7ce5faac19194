import { type DocumentFormat, type References } from '@conclave/config-model';
import { type FailureCode, type FailureReason } from '../failure.js';

/** One document of an archive, with its original names. */
export interface ArchivedDocument {
  /** The path of the file in the archive. */
  readonly file: string;
  /** The environment; absent when the archive does not name it. */
  readonly env?: string;
  readonly app: string;
  readonly namespace: string;
  readonly format: DocumentFormat;
  readonly content: string;
  /** The documents that this one extends, as `app/namespace`. If absent, the namespace keeps its bases. */
  readonly extends?: readonly string[];
  /** Present when `extends` is inferred: the only existing bases that it replaces. All others are kept. */
  readonly replacedBases?: readonly string[];
  /** True when other apps may extend it. */
  readonly isPublic?: boolean;
  readonly description?: string;
  /** Present when the manifest of a Conclave export lists the document. */
  readonly exported?: { readonly isProduction?: boolean; readonly appDescription?: string };
  /** True when the manifest records that the exported release had no values. */
  readonly isExportedEmpty?: boolean;
  /** True for a file in a folder that was saved by the Export button of an Apollo namespace. */
  readonly isFromApollo?: boolean;
  /** Present for a `.env` file: its values by name. The import renders them in the format of the namespace. */
  readonly variables?: ReadonlyMap<string, string>;
  /** Present when the references of a `.env` file were expanded. */
  readonly references?: References;
  /** The paths that the config center encrypts before it stores the draft. */
  readonly encrypt?: readonly string[];
  /** True for a document that its source keeps encrypted as a whole. */
  readonly isConfidential?: boolean;
  /** What the user should know about how the file was read. */
  readonly notices?: readonly string[];
}

/** A decision of the user that resolves a rejection. The console offers each one as a button. */
export type ImportChoice = 'env' | 'overwrite' | 'expand' | 'no-expand' | 'secret' | 'cleartext';

/** A file that is not imported. */
export interface ListedFile {
  readonly file: string;
  readonly reason: string;
  /** True if the file's path names no app, so that the option `app` would import it. */
  readonly needsApp?: boolean;
}

export interface RejectedDocument extends ListedFile {
  /** Absent when the file itself is the cause. */
  readonly code?: FailureCode;
  /** The `reason` of the error that has this code. */
  readonly failureReason?: FailureReason;
  readonly choices?: readonly ImportChoice[];
}

export const layouts = ['apollo', 'nacos', 'folder'] as const;
export type Layout = (typeof layouts)[number];

/** The contents of an archive. */
export interface Archive {
  readonly kind: Layout;
  readonly documents: readonly ArchivedDocument[];
  /** Files that are no documents, with the reason. */
  readonly skipped: readonly ListedFile[];
}

/** The contents of a folder, an archive or a single file. Each file is in at most one list. */
export interface ImportSource extends Archive {
  /** Documents that cannot be read. */
  readonly rejected: readonly RejectedDocument[];
  /** Notices about the source as a whole. */
  readonly notices: readonly string[];
}

/** One document cannot be imported. The others are not affected. */
export class DocumentRejection extends Error {
  override readonly name = 'DocumentRejection';

  constructor(
    message: string,
    private readonly details: Omit<RejectedDocument, 'file' | 'reason'> = {},
  ) {
    super(message);
  }

  listed(file: string): RejectedDocument {
    return { file, reason: this.message, ...this.details };
  }
}

const formats: ReadonlyMap<string, DocumentFormat> = new Map([
  ['properties', 'properties'],
  ['json', 'json'],
  ['yaml', 'yaml'],
  ['yml', 'yaml'],
]);

/**
 * Returns the format for a file ending, or for the name of a format in another config center. XML, TOML and
 * HTML are treated as plain text.
 */
export function formatNamed(name: string): DocumentFormat {
  return formats.get(name.toLowerCase()) ?? 'text';
}

export function withNotice(document: ArchivedDocument, notice: string): ArchivedDocument {
  return { ...document, notices: [...(document.notices ?? []), notice] };
}
