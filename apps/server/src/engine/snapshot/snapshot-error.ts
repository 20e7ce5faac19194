/**
 * Why a snapshot was refused:
 *
 * - `corrupt`: the file is damaged or incomplete.
 * - `newer format`: a later release wrote it.
 * - `foreign`: it is no snapshot file, or one that this kind of backend cannot hold.
 * - `other snapshot`: it is intact, but not the snapshot that was expected, or not newer than the one that
 *   the member has.
 */
export type SnapshotErrorCode = 'corrupt' | 'newer format' | 'foreign' | 'other snapshot';

/**
 * Thrown when a snapshot must not be used. The message names the file, the reason and what to do. Nothing was
 * changed.
 */
export class SnapshotError extends Error {
  override readonly name = 'SnapshotError';

  constructor(
    readonly code: SnapshotErrorCode,
    readonly path: string,
    message: string,
    options?: ErrorOptions,
  ) {
    super(message, options);
  }
}

export function corruptSnapshot(path: string, reason: string): SnapshotError {
  return new SnapshotError(
    'corrupt',
    path,
    `the snapshot ${path} is damaged: ${reason}. It was not installed; remove it, and let the leader send another.`,
  );
}

/** The error for a file that is no snapshot file of a known kind. */
export function foreignSnapshot(path: string, reason: string): SnapshotError {
  return new SnapshotError(
    'foreign',
    path,
    `${path} is not a snapshot that this member can use: ${reason}. Use a snapshot from this cluster.`,
  );
}

/** The error for an intact snapshot that is not the expected one. */
export function unexpectedSnapshot(path: string, reason: string): SnapshotError {
  return new SnapshotError('other snapshot', path, `the snapshot ${path} was not installed: ${reason}.`);
}
