import { chmodSync, chownSync, lstatSync, type Stats, statSync } from 'node:fs';
import { dirname } from 'node:path';

const unchanged = -1;

/** Gives a file's replacement its mode, and its owner and group as far as this user may set them. */
export function copyPermissions(path: string, replacement: string): void {
  const original = lstatSync(path, { throwIfNoEntry: false });
  if (original?.isFile() !== true || isPlanted(original, statSync(dirname(path)))) return;
  const hasGroup = tryChown(replacement, unchanged, original.gid);
  // The permissions of one group must not pass to another, because the file can contain secrets.
  chmodSync(replacement, original.mode & (hasGroup ? 0o777 : 0o707));
  tryChown(replacement, original.uid, unchanged);
}

/** In a folder such as /tmp, any user can create the file first, in order to read what is written there. */
function isPlanted({ uid }: Stats, folder: Stats): boolean {
  const isShared = (folder.mode & 0o1002) === 0o1002;
  return isShared && uid !== folder.uid && uid !== process.getuid?.();
}

function tryChown(path: string, uid: number, gid: number): boolean {
  try {
    chownSync(path, uid, gid);
    return true;
  } catch (error) {
    // EINVAL: the ID is not mapped in this user namespace.
    if (['EPERM', 'EINVAL', 'ENOTSUP'].includes((error as NodeJS.ErrnoException).code ?? '')) return false;
    throw error;
  }
}
