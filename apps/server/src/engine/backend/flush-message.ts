import { type RedoChunk } from './redo-list.js';
import { type AppliedMark } from './backend.js';
import { type BackendErrorCode } from './backend-error.js';
import { type FileFigures, type LmdbOptions } from './lmdb-tables.js';

/** The first message to the flush thread names its file. Without a file the thread ends. */
export type FlushThreadData = LmdbOptions | undefined;

/** Further messages to the flush thread. It ends after `close`. */
export type FlushRequest =
  | { readonly kind: 'flush'; readonly chunks: readonly RedoChunk[]; readonly mark: AppliedMark }
  | { readonly kind: 'close' };

/**
 * Messages from the flush thread: one `opened` or `failed` at the start, then one answer for each `flush`.
 */
export type FlushAnswer =
  | { readonly kind: 'opened' }
  | { readonly kind: 'flushed'; readonly figures: FileFigures; readonly milliseconds: number }
  | { readonly kind: 'failed'; readonly code: BackendErrorCode; readonly message: string };
