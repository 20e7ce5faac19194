import {
  type ArchivedDocument,
  DocumentRejection,
  type ListedFile,
  type RejectedDocument,
  withNotice,
} from './archived-document.js';
import { type EncodingOptions, fileText } from './file-text.js';
import { type FileContents } from './source-files.js';

/** Gives a layout's reader the text of each file, and collects what becomes of it. */
export class SourceReading {
  readonly documents: ArchivedDocument[] = [];
  readonly skipped: ListedFile[] = [];
  readonly rejected: RejectedDocument[] = [];

  constructor(
    private readonly contents: FileContents,
    private readonly encoding: EncodingOptions,
  ) {}

  /** @throws DocumentRejection */
  bytes(file: string): Uint8Array {
    const bytes = this.contents.get(file);
    if (bytes === undefined) throw new Error(`${file} was not read`);
    if (bytes instanceof DocumentRejection) throw bytes;
    return bytes;
  }

  /** Reads one file. A {@link DocumentRejection} lists the file as rejected. */
  read(file: string, use: (text: string) => ArchivedDocument | undefined): void {
    try {
      const { text, notice } = fileText(this.bytes(file), this.encoding);
      const document = use(text);
      if (document === undefined) return;
      this.documents.push(notice === undefined ? document : withNotice(document, notice));
    } catch (error) {
      if (!(error instanceof DocumentRejection)) throw error;
      this.rejected.push(error.listed(file));
    }
  }

  skip(file: string, reason: string, details: Pick<ListedFile, 'needsApp'> = {}): void {
    this.skipped.push({ file, reason, ...details });
  }

  reject(file: string, reason: string): void {
    this.rejected.push({ file, reason });
  }
}
