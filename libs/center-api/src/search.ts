import { type NamespaceRef } from '@conclave/config-model';
import { type Int64 } from './namespace.js';

/** The kind of object that matched. */
export type FoundKind = 'app' | 'namespace' | 'value' | 'release' | 'instance';

/** Results are limited per group. Values form three groups: released, inherited and drafted ones. */
export type FoundGroup = FoundKind | 'inherited' | 'draft';

/** The largest `limit` of a search. */
export const searchLimitMax = 10_000;

/** One result of a search. */
export interface Found {
  readonly kind: FoundKind;
  /** The environment; absent for apps, which belong to all environments. */
  readonly env?: string;
  readonly app: string;
  readonly namespace?: string;
  /** For a value: its path, which is empty for a text document. */
  readonly path?: string;
  /** Absent for a drafted or inherited value. */
  readonly release?: Int64;
  /** For a value that the namespace inherits, and does not override: the base that has it. */
  readonly inheritedFrom?: NamespaceRef;
  /** For a value that the namespace's draft adds or changes. */
  readonly isDraft?: true;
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
  /** The maximum number of results of each group; default 8, at most 10,000. */
  readonly limit?: number;
}

export interface SearchResult {
  /** The results, in groups, the best first. */
  readonly found: readonly Found[];
  /** The groups that have more results than `limit`; absent when none was cut. */
  readonly more?: readonly FoundGroup[];
  /** True while the index does not have the newest changes. */
  readonly isIndexing: boolean;
  /** The reason why released values and releases were not searched; absent when they were. */
  readonly missing?: string;
}

export function groupOfFound({ kind, inheritedFrom, isDraft }: Found): FoundGroup {
  if (isDraft === true) return 'draft';
  return inheritedFrom === undefined ? kind : 'inherited';
}
