import { type DocumentView } from './document-view.js';

export interface ValidationContext {
  /** `release`: the documents are applied if they are valid. `preflight`: they are only checked. */
  readonly purpose: 'release' | 'preflight';
  /** Aborts when the result is no longer needed: after the timeout, a newer release, or `close`. */
  readonly signal: AbortSignal;
}

/**
 * Validates all requested namespaces together, by {@link DocumentView.namespace}. Returns the violations;
 * an empty list accepts the documents. An error or a call of `process.exit` counts as a violation. Calls may overlap.
 */
export type ConfigValidator = (
  documents: ReadonlyMap<string, DocumentView>,
  context: ValidationContext,
) => readonly string[] | Promise<readonly string[]>;
