/** The log lacks entries that this member has acknowledged, so its disk is older than its promises. */
export class LostEntriesError extends Error {
  override readonly name = 'LostEntriesError';

  constructor(acknowledged: number) {
    super(`it acknowledged entry ${acknowledged} to the leader, but its log no longer has that entry`);
  }
}

/** The leader has another entry at an index that this member knows as committed. */
export class ConflictingEntriesError extends Error {
  override readonly name = 'ConflictingEntriesError';

  /**
   * @param isCommittedByBoth true if the cluster certainly has two histories. Otherwise the sender may be a
   * deposed leader whose successor's term this member lost in a crash.
   */
  constructor(
    index: number,
    readonly isCommittedByBoth: boolean,
  ) {
    super(`its committed entry ${index} differs from the leader's`);
  }
}

export type HistoryError = LostEntriesError | ConflictingEntriesError;

export function isHistoryError(error: unknown): error is HistoryError {
  return error instanceof LostEntriesError || error instanceof ConflictingEntriesError;
}
