import { type FileEntry } from '@zip.js/zip.js/lib/zip-core-custom.js';
import { CenterError } from '../failure.js';
import { DocumentRejection } from './archived-document.js';
import { decoded, type EncodingOptions } from './file-text.js';
import { checkFileCount, checkSourceSize, invalidSource, type SourceFile } from './source-files.js';

export function isZip(name: string, firstBytes: Uint8Array): boolean {
  const [p, k, third] = firstBytes;
  return /\.zip$/i.test(name) || (p === 0x50 && k === 0x4b && (third === 3 || third === 5));
}

export function damagedZip(): CenterError {
  return invalidSource('the file is not a zip archive, or it is damaged', 'export or download it again');
}

/** Archives from Windows use backslashes, and some tools begin each path with `./` or `/`. */
export function entryPath(name: string): string {
  return name.replaceAll('\\', '/').replace(/^(?:\.?\/)+/, '');
}

/** Lists the files of a zip archive without unpacking them. */
export async function zipFiles(archive: Blob, encoding: EncodingOptions): Promise<readonly SourceFile[]> {
  checkSourceSize(archive.size);
  // This build has neither workers nor WebAssembly, which the console's content security policy forbids.
  const { Uint8ArrayReader, ZipReader } = await import('@zip.js/zip.js/lib/zip-core-custom.js');
  const reader = new ZipReader(new Uint8ArrayReader(new Uint8Array(await archive.arrayBuffer())), {
    useWebWorkers: false,
    checkCrc32: true,
    // Nothing is written to these paths.
    filenameValidation: 'tolerant',
  });
  const files: SourceFile[] = [];
  let total = 0;
  try {
    for await (const entry of reader.getEntriesGenerator({
      onprogress: (_, count) => void (total = count),
    })) {
      checkFileCount(total);
      if (!entry.directory && !entry.filename.endsWith('\\')) files.push(zipFile(entry, encoding));
    }
  } catch (error) {
    throw error instanceof CenterError ? error : damagedZip();
  }
  return files;
}

/** Many tools write UTF-8 without setting its flag, and Windows writes the system's code page. */
function entryName(
  { filename, rawFilename, bitFlag, extraFieldUnicodePath }: FileEntry,
  { encoding = 'utf-8', forceEncoding = false }: EncodingOptions,
): string | DocumentRejection {
  if (bitFlag?.languageEncodingFlag === true || extraFieldUnicodePath?.valid === true) return filename;
  const utf8 = decoded(rawFilename, 'utf-8');
  // Names are never UTF-16, even if the content is.
  const other = /^utf-?16/i.test(encoding) ? undefined : decoded(rawFilename, encoding);
  const name = other ?? utf8;
  if (name === undefined)
    return new DocumentRejection('its name is not UTF-8; specify the encoding (--encoding), such as gbk');
  if (utf8 === undefined || name === utf8 || forceEncoding) return name;
  return new DocumentRejection(
    `its name is valid both as UTF-8 and as ${encoding}; if it is UTF-8, unpack the archive and import the folder; otherwise add --force-encoding`,
  );
}

function zipFile(entry: FileEntry, encoding: EncodingOptions): SourceFile {
  const name = entryName(entry, encoding);
  const read = async (): Promise<Uint8Array> => {
    if (name instanceof DocumentRejection) throw name;
    if (entry.encrypted)
      throw new DocumentRejection('it is encrypted; unpack the archive and import the folder');
    if (entry.symlink)
      throw new DocumentRejection('it is a symbolic link; unpack the archive and import the folder');
    return unpack(entry);
  };
  const path = entryPath(name instanceof DocumentRejection ? entry.filename : name);
  return { path, size: entry.uncompressedSize, read };
}

/** Stops at the declared size, so an entry that understates it cannot evade the limits. */
async function unpack(entry: FileEntry): Promise<Uint8Array> {
  const bytes = new Uint8Array(entry.uncompressedSize);
  let length = 0;
  const write = (chunk: Uint8Array): void => {
    bytes.set(chunk, length);
    length += chunk.length;
  };
  try {
    await entry.getData(new WritableStream({ write }));
    return bytes;
  } catch {
    throw new DocumentRejection(
      'it is damaged or uses an unsupported compression method; create the archive again',
    );
  }
}
