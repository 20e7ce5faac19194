import { type FileEntry } from '@zip.js/zip.js/lib/zip-core-custom.js';
import { CenterError } from '../failure.js';
import { DocumentRejection } from './archived-document.js';
import { decoded } from './file-text.js';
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
export async function zipFiles(archive: Blob, encoding?: string): Promise<readonly SourceFile[]> {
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

function zipFile(entry: FileEntry, encoding = 'utf-8'): SourceFile {
  // Many tools write UTF-8 without setting its flag, and Windows writes the system's code page.
  const name = entry.filenameUTF8
    ? entry.filename
    : (decoded(entry.rawFilename, 'utf-8') ?? decoded(entry.rawFilename, encoding));
  const read = async (): Promise<Uint8Array> => {
    if (name === undefined)
      throw new DocumentRejection('its name is not UTF-8; name the encoding (--encoding), such as gbk');
    if (entry.encrypted)
      throw new DocumentRejection('it is encrypted; unpack the archive and import the folder');
    if (entry.symlink)
      throw new DocumentRejection('it is a symbolic link; unpack the archive and import the folder');
    return unpack(entry);
  };
  return { path: entryPath(name ?? entry.filename), size: entry.uncompressedSize, read };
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
