import { chmod, mkdir, mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { reachDirectory } from '../engine/platform/directory-lock.js';
import { makeFolder } from '../engine/platform/make-folder.js';
import { errorCode } from '../engine/platform/node-disk-io.js';

/** The center's part of a member's data directory. */
export function centerDirectory(dataDir: string): string {
  return join(dataDir, 'center');
}

/** The keyring of a member without `--center-keyring`. */
export function defaultKeyringIn(directory: string): string {
  return join(directory, 'master.keys');
}

/** The Unix sockets between a member and its config center. The paths are valid only in this process. */
export interface CenterSockets {
  /** The center serves HTTP here. */
  readonly http: string;
  /** The member accepts gRPC here, without authentication. */
  readonly store: string;
  release(): void;
}

/**
 * Creates the private folder for the center's sockets and temporary files, and removes what a killed member left there.
 *
 * @param directory the center's part of the data directory. Without one, or if its disk is full, the system's
 * temporary folder is used.
 */
export async function createCenterFolder(directory: string | undefined): Promise<string> {
  if (directory === undefined) return mkdtemp(join(tmpdir(), 'conclave-center-'));
  const folder = resolve(directory, 'run');
  await rm(folder, { recursive: true, force: true });
  makeFolder(directory, 0o700);
  try {
    await mkdir(folder, { mode: 0o700 });
  } catch (error) {
    if (errorCode(error) !== 'ENOSPC') throw error;
    return createCenterFolder(undefined);
  }
  // A volume's default ACL could otherwise widen the mode.
  await chmod(folder, 0o700);
  return folder;
}

/** Socket paths are limited to about 100 bytes, so a deep folder is reached through a shorter path. */
export function openCenterSockets(folder: string): CenterSockets {
  const reach = reachDirectory(folder);
  return {
    http: join(reach.path, 'center.sock'),
    store: join(reach.path, 'store.sock'),
    release: () => reach.leave(),
  };
}
