import { userInfo } from 'node:os';
import { type ServerOptions } from '../options/server-options.js';
import { memberDirectory } from './member-directory.js';

/** A directory of the member cannot be used. The message names the flag for it, and a remedy. */
export class DirectoryError extends Error {
  override readonly name = 'DirectoryError';

  constructor(
    flag: 'data-dir' | 'wal-dir',
    problem: string,
    /** The system's error code: `EACCES`, `ENOTDIR`, … */
    readonly code: string,
  ) {
    super(`--${flag}: ${problem}`);
  }
}

interface SystemError {
  readonly code: string;
  readonly path: string;
}

/** Explains why a member cannot use its directories. Errors with other causes are returned unchanged. */
export function explainDirectoryError(
  error: unknown,
  { dataDir, walDir }: Pick<ServerOptions, 'dataDir' | 'walDir'>,
): unknown {
  const found = systemErrorIn(error);
  if (found === undefined) return error;
  const isOfLog = walDir !== '' && found.path.startsWith(walDir);
  const [flag, directory] = isOfLog ? (['wal-dir', walDir] as const) : (['data-dir', dataDir] as const);
  if (!found.path.startsWith(directory)) return error;
  const problem = problemOf(found, directory);
  return problem === undefined ? error : new DirectoryError(flag, problem, found.code);
}

/** Finds the system's error among the causes of an error. */
function systemErrorIn(error: unknown): SystemError | undefined {
  for (let cause = error, depth = 0; cause instanceof Error && depth < 8; cause = cause.cause, depth++) {
    const { code, path } = cause as Partial<SystemError>;
    if (typeof code === 'string' && typeof path === 'string') return { code, path };
  }
  return undefined;
}

function problemOf({ code, path }: SystemError, directory: string): string | undefined {
  const isWhole = path === directory || path === memberDirectory(directory);
  switch (code) {
    case 'EACCES':
    case 'EPERM':
      return (
        `the user ${userName()} has no permission to use ${path}. Change the owner of ${directory} and its ` +
        `contents (\`sudo install -d ${directory} && sudo chown -R ${userName()} ${directory}\`), or choose another directory.`
      );
    case 'EROFS':
      return `${path} is on a read-only file system. Choose a writable directory.`;
    case 'ENOTDIR':
    case 'EEXIST':
      if (code === 'EEXIST' && !isWhole) return undefined;
      return `${directory}, or a part of its path, is a file. Choose a directory that exists or can be created.`;
    case 'ENOENT':
      if (!isWhole) return undefined;
      return `the file system of ${directory} does not allow creating directories there. Choose another location.`;
    default:
      return undefined;
  }
}

/** In a container the user may have only a number. */
function userName(): string {
  try {
    return userInfo().username;
  } catch {
    return String(process.getuid?.() ?? 'the user');
  }
}
