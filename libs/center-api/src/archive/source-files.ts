import { documentBytesMax, formatBytes, manifestFile } from '@conclave/config-model';
import { CenterError } from '../failure.js';
import { DocumentRejection } from './archived-document.js';

const mebibyte = 1024 * 1024;
/** The limit for a zip archive, and for the total size of the files that an import reads. */
export const sourceBytesMax = 256 * mebibyte;
export const sourceFilesMax = 50_000;
/** Apollo wraps each value in a JSON item, and metadata describes many documents. */
const wrappedBytesMax = 16 * mebibyte;
/** A document takes up to twice its size in UTF-16, plus the byte order mark. */
const plainBytesMax = 2 * documentBytesMax + 2;

/** A file whose content has not been read yet. */
export interface SourceFile {
  /** The path inside the source, with `/` as the separator. */
  readonly path: string;
  readonly size: number;
  /** Resolves with at most `size` bytes. @throws DocumentRejection (rejects). */
  read(): Promise<Uint8Array>;
}

/** The content of each file that a layout needs, or the reason why it could not be read. */
export type FileContents = ReadonlyMap<string, Uint8Array | DocumentRejection>;

/** An error that concerns the whole source. */
export function invalidSource(problem: string, remedy: string): CenterError {
  return new CenterError({ code: 'invalid', message: `${problem}; nothing was imported; ${remedy}` });
}

export function checkFileCount(count: number): void {
  if (count <= sourceFilesMax) return;
  throw invalidSource(`the source exceeds the limit of ${sourceFilesMax} files`, 'import it in parts');
}

export function checkSourceSize(bytes: number): void {
  if (bytes <= sourceBytesMax) return;
  throw invalidSource(`the source ${excessText(bytes, sourceBytesMax)}`, 'import it in parts');
}

export function documentTooLarge(bytes: number, limit = documentBytesMax): DocumentRejection {
  return new DocumentRejection(`it ${excessText(bytes, limit)}; split it into several namespaces`);
}

/** Returns the rejection of a file that is too large to be worth reading. */
export function sizeRejection({ path, size }: Omit<SourceFile, 'read'>): DocumentRejection | undefined {
  const isWrapped = /\+[^/]*\+[^/]*$|\.meta(?:data)?\.yml$/.test(path) || path.endsWith(manifestFile);
  if (isWrapped) return size > wrappedBytesMax ? documentTooLarge(size, wrappedBytesMax) : undefined;
  return size > plainBytesMax ? documentTooLarge(size) : undefined;
}

/** Checks all sizes before it reads the first file. */
export async function readFiles(
  files: readonly SourceFile[],
  onProgress?: (done: number, total: number) => void,
): Promise<FileContents> {
  checkSourceSize(files.reduce((sum, file) => sum + (sizeRejection(file) === undefined ? file.size : 0), 0));
  const contents = new Map<string, Uint8Array | DocumentRejection>();
  for (const file of files) {
    const twice = contents.has(file.path)
      ? new DocumentRejection('the archive has several files with this path; keep one of them')
      : undefined;
    contents.set(file.path, twice ?? sizeRejection(file) ?? (await file.read().catch(asRejection)));
    onProgress?.(contents.size, files.length);
  }
  return contents;
}

function asRejection(error: unknown): DocumentRejection {
  if (error instanceof DocumentRejection) return error;
  throw error;
}

/** A size just above its limit would be rounded to that limit. */
function excessText(bytes: number, limit: number): string {
  const size = formatBytes(bytes) === formatBytes(limit) ? `${bytes} bytes` : formatBytes(bytes);
  return `has ${size} and exceeds the limit of ${formatBytes(limit)}`;
}
