/** An expected failure of a snapshot command. The message names the cause and the next step. */
export class RestoreError extends Error {
  override readonly name: string = 'RestoreError';
}

/** The command line is invalid. */
export class RestoreUsageError extends RestoreError {
  override readonly name = 'RestoreUsageError';
}
