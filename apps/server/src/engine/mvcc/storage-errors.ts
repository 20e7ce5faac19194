import { isDamagedFile } from '../backend/lmdb-error.js';

/**
 * Thrown when stored bytes are not those that were written: a checksum is wrong, a row is cut short, or a row
 * is missing that must exist. See ../damage/README.md for what the member does then.
 */
export class CorruptionError extends Error {
  override readonly name = 'CorruptionError';
}

/** Thrown when a later release wrote a row in a format that this release does not know. */
export class UnknownFormatError extends Error {
  override readonly name = 'UnknownFormatError';

  /**
   * @param what The kind of row. @param found Its format. @param known The newest format that this release
   * knows.
   */
  constructor(what: string, found: number, known: number) {
    super(
      `${what} has format ${found}, but this release knows formats up to ${known}. ` +
        'Start the release that wrote this data directory, or restore a snapshot taken with this one.',
    );
  }
}

/** True for the errors of a read that has met damage. A flipped bit can also look like a newer format. */
export function isDamage(error: unknown): error is Error {
  return error instanceof CorruptionError || error instanceof UnknownFormatError || isDamagedFile(error);
}
