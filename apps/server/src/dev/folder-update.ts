import { mkdir, readFile, realpath, rename, stat, unlink, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { readRelease } from '@conclave/center/pipeline';
import { type ConclaveClient } from '@conclave/client';
import { decodeText, fileOf, type NamespaceId } from '@conclave/config-model';
import { type FolderAgreement } from './folder-agreement.js';
import { type FolderDocument, type FolderScan, nameOf } from './folder-scan.js';
import { type ReleaseInForce } from './releases-in-force.js';

/** A release that came from another client, and its effect on the file. */
export interface ForeignRelease {
  readonly kind: 'written' | 'conflict';
  readonly id: NamespaceId;
  readonly file: string;
  readonly release: bigint;
  readonly author: string;
}

const noFile = { saved: undefined };
/**
 * Marks a file that this program has written. The real mark is known when the file is read again. If the file
 * is removed before that, the user wants the namespace removed.
 */
const ownSave = { saved: '' };

/**
 * Writes releases of other clients, such as the console, into the folder. A file that was saved in the
 * meantime is not overwritten, and the release stays in force too. Namespaces that existed before the start
 * and have no file are left alone.
 */
export class FolderUpdate {
  private isFirst = true;

  constructor(
    private readonly client: ConclaveClient,
    private readonly folder: string,
    private readonly agreement: FolderAgreement,
  ) {}

  async take(
    { documents, present }: FolderScan,
    inForce: readonly ReleaseInForce[],
  ): Promise<readonly ForeignRelease[]> {
    const releases: ForeignRelease[] = [];
    const saved = new Map(documents.map((document) => [nameOf(document.id), document]));
    for (const { id, current } of inForce) {
      const name = nameOf(id);
      const document = saved.get(name);
      // A file that cannot be used is reported elsewhere, and never replaced.
      if (document === undefined && present.has(name)) continue;
      if (document === undefined && this.isFirst) this.agreement.settle(name, noFile, current.release);
      const step = this.agreement.stepOf(name, document, current);
      if (step === 'none' || step === 'release') continue;
      const release = await (step === 'write'
        ? this.writeRelease(id, current, document)
        : this.leaveBoth(id, current, document));
      if (release !== undefined) releases.push(release);
    }
    this.isFirst = false;
    return releases;
  }

  /**
   * Returns undefined when the release or the file has changed again. The next look at the folder decides
   * then.
   */
  private async writeRelease(
    id: NamespaceId,
    { release, format }: ReleaseInForce['current'],
    document: FolderDocument | undefined,
  ): Promise<ForeignRelease | undefined> {
    const row = await readRelease(this.client, id, release);
    const file = document?.format === format ? document.file : fileOf(id, format);
    if (row === undefined || !(await this.write(file, row.content, document))) return undefined;
    this.agreement.settle(nameOf(id), ownSave, release);
    return { kind: 'written', id, file, release, author: row.author };
  }

  private async leaveBoth(
    id: NamespaceId,
    { release }: ReleaseInForce['current'],
    document: FolderDocument | undefined,
  ): Promise<ForeignRelease | undefined> {
    const row = await readRelease(this.client, id, release);
    if (row === undefined || document === undefined) return undefined;
    this.agreement.settle(nameOf(id), document, release);
    return { kind: 'conflict', id, file: document.file, release, author: row.author };
  }

  /** Returns false when the file has changed since it was read. */
  private async write(file: string, content: string, before: FolderDocument | undefined): Promise<boolean> {
    const path = await realpath(join(this.folder, file)).catch(() => join(this.folder, file));
    const temporary = `${path}.tmp`;
    await mkdir(dirname(path), { recursive: true });
    const mode = await stat(path).then(
      (found) => found.mode,
      () => undefined,
    );
    await writeFile(temporary, content, { mode });
    if ((await this.textOf(before?.file ?? file)) !== before?.content) {
      await unlink(temporary);
      return false;
    }
    await rename(temporary, path);
    if (before !== undefined && before.file !== file) await unlink(join(this.folder, before.file));
    return true;
  }

  /** Returns undefined when the file does not exist. */
  private async textOf(file: string): Promise<string | undefined> {
    try {
      return decodeText(await readFile(join(this.folder, file)));
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code === 'ENOENT') return undefined;
      throw error;
    }
  }
}
