import { type ConfigValue } from '../value.js';

export interface Span {
  readonly start: number;
  readonly end: number;
}

/** A value in a JSON or YAML text. Its span excludes its anchor, tag, trailing comment and line ending. */
export interface SyntaxNode extends Span {
  /** An `atom` can only be replaced as a whole. */
  readonly kind: 'map' | 'list' | 'alias' | 'atom';
  /** True for a YAML collection that is structured by indentation instead of brackets. */
  readonly isBlock?: boolean;
  readonly entries: readonly SyntaxEntry[];
}

/** A map member or a list item, from its key or dash to the end of its value. */
export interface SyntaxEntry extends Span {
  /** The key or list index; undefined for a merge key. */
  readonly key: string | undefined;
  readonly node: SyntaxNode;
  /** The offset of the comma that follows the entry. */
  readonly comma?: number | undefined;
  /** YAML: the offset after the colon or dash and the value's anchor and tag, if there is any of these. */
  readonly headEnd?: number | undefined;
  readonly tag?: Span | undefined;
  /** YAML: true for a spelling that only older releases may have, such as `01067`. */
  readonly isLegacy?: boolean;
}

export interface NewEntry {
  /** Undefined for a list item. */
  readonly key?: string;
  readonly value: ConfigValue;
  /** The index of the existing entry that it precedes, or the number of entries to append it. */
  readonly index: number;
}

/** The entries that a collection loses and gains. */
export interface EntryChanges {
  readonly removed: ReadonlySet<SyntaxEntry>;
  /** Ordered by index. */
  readonly added: readonly NewEntry[];
}
