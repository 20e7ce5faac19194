import { type Int64 } from './namespace.js';

/** The kind of object that matched. */
export type FoundKind = 'app' | 'namespace' | 'value' | 'release' | 'instance';

/** One result of a search. */
export interface Found {
  readonly kind: FoundKind;
  /** The environment; absent for apps, which belong to all environments. */
  readonly env?: string;
  readonly app: string;
  readonly namespace?: string;
  /** For a value: its path, which is empty for a text document. */
  readonly path?: string;
  readonly release?: Int64;
  /** For an instance: its name. */
  readonly instance?: string;
  /**
   * The text to show next to the name: the value, the release comment, or the description. Long ones are shortened
   * around the match.
   */
  readonly text: string;
}

export interface SearchQuery {
  /** The search string. Each of its words must occur in a name, a path or a text. It is case-insensitive. */
  readonly text: string;
  /** Searches only this environment, and objects that belong to no environment. */
  readonly env?: string;
  /** The maximum number of results of each kind; default 8, at most 100. */
  readonly limit?: number;
}

export interface SearchResult {
  /** The results, grouped by kind, the best first. */
  readonly found: readonly Found[];
  /** True while the index does not have the newest changes. */
  readonly isIndexing: boolean;
  /** The reason why values and releases were not searched; absent when they were. */
  readonly missing?: string;
}
