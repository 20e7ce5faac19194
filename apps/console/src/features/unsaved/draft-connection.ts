import {
  CenterError,
  type DraftDocument,
  type EditDraft,
  type NamespaceState,
  type SaveDraft,
} from '@conclave/center-api';
import { type PacerClock } from '../../data/reload-pacer.js';

/** How an editor reaches the draft of one namespace. */
export interface DraftConnection {
  readonly clock: PacerClock;
  /** The state that the pages show. It includes a write as soon as that has succeeded. */
  cached(): NamespaceState | undefined;
  read(): Promise<NamespaceState>;
  edit(edit: EditDraft): Promise<DraftDocument>;
  save(draft: SaveDraft): Promise<DraftDocument>;
}

/** What the table and the text need of the editor that contains them. */
export interface EditorContext {
  readonly connection: DraftConnection;
  /** Notifies the components. */
  changed(): void;
  /** @param paths the paths that the write changes; undefined if they are unknown. */
  write(send: () => Promise<DraftDocument>, paths: Iterable<string> | undefined): Promise<DraftDocument>;
}

/** The pause before a write is retried while the store does not respond. */
export const retryMs = 1_000;

/** True if a write is retried after this error. The store may already have it, so each write has a condition. */
export function isRetried(error: unknown): boolean {
  return error instanceof CenterError && (error.code === 'unavailable' || error.code === 'unknown-outcome');
}
