import { type Buffer } from 'node:buffer';
import { createHash } from 'node:crypto';
import { readdir, readFile, stat } from 'node:fs/promises';
import { join } from 'node:path';
import {
  ConfigModelError,
  type ConfigValue,
  decodeText,
  type DocumentFormat,
  type NamespaceId,
  parseDocument,
  type Position,
} from '@conclave/config-model';
import { placeOf } from '@conclave/config-model';

/** A valid document in the folder. */
export interface FolderDocument {
  readonly id: NamespaceId;
  /** The path within the folder. */
  readonly file: string;
  readonly format: DocumentFormat;
  readonly content: string;
  /** The SHA-256 of the content, as 64 hexadecimal digits. */
  readonly sha256: string;
  readonly values: ReadonlyMap<string, ConfigValue>;
  /** Identifies the save. It differs after each one. */
  readonly saved: string;
}

/** A problem because of which a file cannot be released. */
export interface FolderMistake {
  readonly file: string;
  readonly position: Position | undefined;
  readonly problem: string;
  readonly remedy: string;
}

export interface FolderScan {
  readonly documents: readonly FolderDocument[];
  readonly mistakes: readonly FolderMistake[];
  /** All namespaces with a file, valid or not, as `env/app/namespace`. */
  readonly present: ReadonlySet<string>;
}

/** The same limit as in the config center. */
const documentBytesMax = 512 * 1024;

/** The name of a namespace, for messages and as a key of maps. */
export function nameOf({ env, app, namespace }: NamespaceId): string {
  return `${env}/${app}/${namespace}`;
}

type Reading = { readonly document: FolderDocument } | { readonly mistake: FolderMistake };

interface Known {
  readonly signature: string;
  readonly reading: Reading;
}

/** Scans a folder repeatedly. Files that have not changed are not read again. */
export class FolderScanner {
  private known = new Map<string, Known>();

  constructor(
    private readonly folder: string,
    private readonly defaultEnv: string,
  ) {}

  /** @throws the system's error when the folder itself cannot be read. */
  async scan(): Promise<FolderScan> {
    const documents: FolderDocument[] = [];
    const mistakes: FolderMistake[] = [];
    const byName = new Map<string, string[]>();
    const known = new Map<string, Known>();
    for (const file of await this.files()) {
      const place = placeOf(file, this.defaultEnv);
      if (place.kind === 'ignored') continue;
      if (place.kind === 'misplaced') {
        mistakes.push({ file, position: undefined, problem: place.problem, remedy: place.remedy });
        continue;
      }
      const reading = await this.read(file, place.id, place.format, known);
      if (reading === undefined) continue;
      const name = nameOf(place.id);
      byName.set(name, [...(byName.get(name) ?? []), file]);
      if ('document' in reading) documents.push(reading.document);
      else mistakes.push(reading.mistake);
    }
    this.known = known;
    const twice = [...byName.values()].filter((files) => files.length > 1);
    for (const [file = '', ...others] of twice) {
      const remedy = 'keep one of them';
      mistakes.push({
        file,
        position: undefined,
        problem: `${others.join(', ')} is the same namespace`,
        remedy,
      });
    }
    const ambiguous = new Set(twice.flat());
    return {
      documents: documents.filter(({ file }) => !ambiguous.has(file)),
      mistakes,
      present: new Set(byName.keys()),
    };
  }

  private async files(): Promise<readonly string[]> {
    const entries = await readdir(this.folder, { recursive: true, withFileTypes: true });
    return entries
      .filter((entry) => !entry.isDirectory())
      .map((entry) => join(entry.parentPath, entry.name).slice(join(this.folder, '/').length))
      .map((path) => path.replaceAll('\\', '/'))
      .sort();
  }

  /** Returns undefined when the path is no file, or when the file was removed in the meantime. */
  private async read(
    file: string,
    id: NamespaceId,
    format: DocumentFormat,
    known: Map<string, Known>,
  ): Promise<Reading | undefined> {
    const path = join(this.folder, file);
    try {
      const found = await stat(path);
      if (!found.isFile()) return undefined;
      const signature = `${found.ino}:${found.size}:${found.mtimeMs}`;
      const before = this.known.get(file);
      const reading =
        before?.signature === signature
          ? before.reading
          : readingOf(file, id, format, { bytes: await readFile(path), saved: signature });
      known.set(file, { signature, reading });
      return reading;
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code === 'ENOENT') return undefined;
      const problem = `it cannot be read: ${(error as Error).message}`;
      return {
        mistake: { file, position: undefined, problem, remedy: 'give this user permission to read it' },
      };
    }
  }
}

function readingOf(
  file: string,
  id: NamespaceId,
  format: DocumentFormat,
  { bytes, saved }: { readonly bytes: Buffer; readonly saved: string },
): Reading {
  const mistake = (problem: string, remedy: string, position?: Position): Reading => ({
    mistake: { file, position, problem, remedy },
  });
  if (bytes.length > documentBytesMax) {
    return mistake(
      `it has ${bytes.length} bytes`,
      `the limit for a document is ${documentBytesMax}: split it`,
    );
  }
  let content: string;
  try {
    content = decodeText(bytes);
  } catch (error) {
    if (!(error instanceof ConfigModelError)) throw error;
    return mistake(error.message, 'save it as UTF-8');
  }
  try {
    const { values } = parseDocument(format, content);
    const sha256 = createHash('sha256').update(content).digest('hex');
    return { document: { id, file, format, content, sha256, values, saved } };
  } catch (error) {
    if (!(error instanceof ConfigModelError)) throw error;
    return mistake(problemOf(error), 'fix it and save it', error.position);
  }
}

/** Removes the position from the message, because it is shown separately here. */
function problemOf(error: ConfigModelError): string {
  return error.message.replace(/^line \d+, column \d+: /, '');
}
