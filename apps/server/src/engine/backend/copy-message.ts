import { type AppliedMark } from './backend.js';
import { type BackendErrorCode } from './backend-error.js';
import { type LmdbOptions } from './lmdb-tables.js';
import { type SnapshotOrigin } from './snapshot-origin.js';

/** The start data of a copy thread. */
export interface CopyThreadData {
  readonly source: LmdbOptions;
  /** The path of the snapshot file to write. */
  readonly path: string;
  readonly origin?: SnapshotOrigin | undefined;
}

/** The one message that a copy thread sends before it ends. */
export type CopyAnswer =
  | { readonly kind: 'copied'; readonly mark: AppliedMark; readonly bytes: number }
  | { readonly kind: 'failed'; readonly code: BackendErrorCode; readonly message: string };
