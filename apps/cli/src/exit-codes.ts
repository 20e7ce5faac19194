/** The exit codes of commands, for scripts. */
export const exitCodes = {
  done: 0,
  failed: 1,
  /** The command line is wrong, or asks for something impossible. */
  usage: 2,
  /** Another user has changed the data in the meantime. Look at the change, then try again. */
  conflict: 3,
  /** The release is in force, but not all instances have applied it in time. Or a job is still running. */
  notApplied: 4,
  /** A check blocked the release, or it awaits approval. Nothing was released. */
  blocked: 5,
  /** A file differs from the current release. */
  drift: 6,
} as const;

/** Codes of `conclave lock` and `run`. Commands rarely use them, so a script can tell them from a command's own. */
export const lockExitCodes = {
  /** The lock has another holder. This is EX_TEMPFAIL of sysexits.h. */
  busy: 75,
  lost: 76,
  /** `conclave lock` itself failed. This code and the next two are those of `env` and `timeout`. */
  failed: 125,
  notExecutable: 126,
  notFound: 127,
} as const;

/** The command line is wrong. */
export class UsageError extends Error {
  override readonly name = 'UsageError';
}
