import { join } from 'node:path';
import { Worker } from 'node:worker_threads';
import { type Disk, removeIfThere } from '../engine/platform/disk.js';
import { workerUrl } from '../engine/platform/worker-url.js';
import {
  type BackupFile,
  type BackupOwner,
  ownerLabel,
  ownerLabelIn,
  parseBackupName,
  partialName,
} from './backup-name.js';
import { type BackupThreadData } from './backup-worker.js';

const damagedPrefix = 'damaged-';

/**
 * One member's backups in a directory that other members may share.
 *
 * Invariant: a file gets the name of a backup only after it was synced and verified.
 */
export class BackupFolder {
  /** @param disk Not the engine's disk, whose thread must not wait for an unresponsive backup volume. */
  constructor(
    private readonly disk: Disk,
    readonly directory: string,
    readonly owner: BackupOwner,
  ) {}

  /** Creates the directory if it is missing. */
  async list(): Promise<BackupFile[]> {
    await this.disk.makeDirectory(this.directory);
    const names = await this.disk.list(this.directory);
    return names.flatMap((name) => parseBackupName(this.owner, name) ?? []);
  }

  /** The names of the backups that no member of this cluster prunes, oldest first, by cluster id and member name. */
  async orphans(memberNames: readonly string[]): Promise<ReadonlyMap<string, readonly string[]>> {
    const current = [this.owner.name, ...memberNames].map((name) => ownerLabel({ ...this.owner, name }));
    const orphans = new Map<string, string[]>();
    for (const name of [...(await this.disk.list(this.directory))].sort()) {
      const label = ownerLabelIn(name);
      if (label === undefined || current.includes(label)) continue;
      if (!orphans.has(label)) orphans.set(label, []);
      orphans.get(label)?.push(name);
    }
    return orphans;
  }

  /** Stores a sealed snapshot as a backup. If this rejects, the existing backups are unchanged. */
  async add(source: string, file: BackupFile, signal: AbortSignal): Promise<void> {
    const { disk, directory } = this;
    const target = join(directory, partialName(this.owner));
    await removeIfThere(disk, target);
    try {
      await writeInThread({ source, target }, signal);
      await disk.rename(target, this.pathOf(file));
    } catch (error) {
      await removeIfThere(disk, target).catch(() => undefined);
      throw error;
    }
    await disk.syncDirectory(directory);
  }

  /** Stores a damaged snapshot outside the rotation, in place of this member's previous one. Returns its path. */
  async addDamaged(source: string, file: BackupFile, signal: AbortSignal): Promise<string> {
    const marked = { ...file, name: damagedPrefix + file.name };
    await this.add(source, marked, signal);
    for (const name of await this.disk.list(this.directory)) {
      if (name === marked.name || !name.startsWith(damagedPrefix)) continue;
      const previous = parseBackupName(this.owner, name.slice(damagedPrefix.length));
      if (previous !== undefined && previous.index <= file.index) await this.remove({ ...previous, name });
    }
    return this.pathOf(marked);
  }

  /** Takes a file out of the rotation, by giving it a name that `list` ignores. Returns its new path. */
  async preserve(file: BackupFile): Promise<string> {
    const path = join(this.directory, `preserved-${file.name}`);
    await this.disk.rename(this.pathOf(file), path);
    await this.disk.syncDirectory(this.directory);
    return path;
  }

  remove(file: BackupFile): Promise<void> {
    return removeIfThere(this.disk, this.pathOf(file));
  }

  pathOf({ name }: BackupFile): string {
    return join(this.directory, name);
  }
}

function writeInThread(workerData: BackupThreadData, signal: AbortSignal): Promise<void> {
  signal.throwIfAborted();
  const worker = new Worker(workerUrl(import.meta.url, './backup-worker.js'), {
    workerData,
    name: 'backup',
    execArgv: [],
  });
  const terminate = (): void => void worker.terminate();
  signal.addEventListener('abort', terminate);
  return new Promise((resolve, reject) => {
    let failure: Error | undefined;
    worker.once('error', (error: Error) => (failure = error));
    worker.once('exit', (code) => {
      signal.removeEventListener('abort', terminate);
      if (code === 0 && !signal.aborted) resolve();
      else reject(failure ?? new Error('the backup thread was stopped'));
    });
  });
}
