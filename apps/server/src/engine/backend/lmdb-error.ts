import { BackendError } from './backend-error.js';

/**
 * Error numbers that need an answer of their own: LMDB's (lmdb.h), and those of the system that mean lack of
 * disk space.
 */
const pageNotfound = -30_797;
const corrupted = -30_796;
/** After a damaged page, every read of the same transaction fails with this. */
const badTransaction = -30_782;
const versionMismatch = -30_794;
const invalid = -30_793;
const mapFull = -30_792;
const efbig = 27;
const enospc = 28;
const edquot = process.platform === 'darwin' ? 69 : 122;

/** Node's errors have the name of the errno as their code. Those of LMDB's copy have only its description. */
export function isNoSpace(error: unknown): error is Error {
  if (!(error instanceof Error)) return false;
  if ('code' in error) return ['ENOSPC', 'EDQUOT', 'EFBIG'].includes(String(error.code));
  return /no space left|quota exceeded|file too large/i.test(error.message);
}

/** Turns an error of LMDB into a typed one, which tells what to do. */
export function asBackendError(error: unknown, path: string): BackendError {
  if (error instanceof BackendError) return error;
  if (isNoSpace(error)) return noSpace(path, error);
  const cause = error instanceof Error ? error : new Error(String(error));
  const code = 'code' in cause && typeof cause.code === 'number' ? cause.code : 0;
  switch (code) {
    case mapFull:
    case enospc:
    case edquot:
    case efbig:
      return noSpace(path, cause);
    case invalid:
    case versionMismatch:
      return foreignFile(path, cause);
    case corrupted:
    case pageNotfound:
      return damagedFile(path, cause.message, cause);
    default:
      return new BackendError('io', `The state file ${path} cannot be used: ${cause.message}`, { cause });
  }
}

export function noSpace(path: string, cause?: Error): BackendError {
  const message = `There is no space left on the disk of the state file ${path}. Free some, or enlarge the disk.`;
  return new BackendError('no-space', message, { cause });
}

export function foreignFile(path: string, cause?: Error): BackendError {
  return new BackendError(
    'foreign-file',
    `${path} is not a Conclave state file. Check the data directory; move the file away if it is not needed.`,
    { cause },
  );
}

export function damagedFile(path: string, what: string, cause?: Error): BackendError {
  return new BackendError(
    'damaged-file',
    `The state file ${path} is damaged: ${what}. Restore the cluster from a snapshot, ` +
      'or remove this member, move its data directory aside, and add it again.',
    { cause },
  );
}

/** Also recognizes the errors that LMDB throws for a read. */
export function isDamagedFile(error: unknown): boolean {
  const { code, cause } = asBackendError(error, '');
  return code === 'damaged-file' || (cause as { code?: unknown } | undefined)?.code === badTransaction;
}
